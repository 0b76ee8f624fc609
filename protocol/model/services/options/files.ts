/**
 * The configs and secrets of a service. `protocol/model/files/` finds their content, and the agent mounts it.
 */
import { STORED_FILE_NAME_PATTERN } from '../../../base/formats/files.ts';
import { integer, list, matching, object, optional, refine, text } from '../../../base/wire/shape.ts';
import type { SpecOption } from './option.ts';

/** Place and owner of the file in the container. Docker has the numbers of the owner as text. */
interface Place {
  Name: string;
  UID?: string | undefined;
  GID?: string | undefined;
  Mode?: number | undefined;
}

export interface ConfigUse {
  File: Place;
  /** id of a version; absent or empty: the newest one at the time of the command */
  ConfigID?: string | undefined;
  ConfigName: string;
}

export interface SecretUse {
  File: Place;
  SecretID?: string | undefined;
  SecretName: string;
}

const owner = matching(10, /^\d*$/, 'a numeric user or group id');

const target = refine(
  text(4_096),
  (read) => read !== '' && !read.endsWith('/') && !read.split('/').includes('..'),
  'the path of a file, such as /etc/app.conf',
);

const name = matching(100, STORED_FILE_NAME_PATTERN, "a name of letters, digits, '_', '.' or '-'");

const place = object({
  Name: target,
  UID: optional(owner),
  GID: optional(owner),
  Mode: optional(integer(0, 0o7777)),
});

/** Maximum number of configs, and of secrets, of one service. */
const MAX_FILES = 200;

export const configsOption: SpecOption<ConfigUse[]> = {
  key: 'TaskTemplate.ContainerSpec.Configs',
  check: list(object({ File: place, ConfigID: optional(text(30)), ConfigName: name }), MAX_FILES),
  toDocker: () => ({}),
  name: 'configs',
  reach: 'named',
};

export const secretsOption: SpecOption<SecretUse[]> = {
  key: 'TaskTemplate.ContainerSpec.Secrets',
  check: list(object({ File: place, SecretID: optional(text(30)), SecretName: name }), MAX_FILES),
  toDocker: () => ({}),
  name: 'secrets',
  reach: 'named',
};
