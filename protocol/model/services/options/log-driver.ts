import { dictionary, object, optional, text } from '../../../base/wire/shape.ts';
import type { SpecOption } from './option.ts';

/** Other drivers and options make the engine open files and connections of the host. */
const LOCAL = /^(?:json-file|local|none|)$/;
const PLAIN = /^(?:max-size|max-file|max-buffer-size|compress|mode|tag|labels|env)$/;

export const logDriverOption: SpecOption<{
  Name?: string | undefined;
  Options?: Record<string, string> | undefined;
}> = {
  key: 'TaskTemplate.LogDriver',
  check: object({ Name: optional(text()), Options: optional(dictionary(text(4096))) }),
  // An empty name selects the engine's default driver.
  toDocker: ({ Name = '', Options = {} }) => ({
    HostConfig: { LogConfig: { Type: Name, Config: Options } },
  }),
  name: 'logging',
  reach: {
    of: ({ Name = '', Options = {} }) =>
      LOCAL.test(Name) && Object.keys(Options).every((key) => PLAIN.test(key)) ? 'stack' : 'host',
  },
};
