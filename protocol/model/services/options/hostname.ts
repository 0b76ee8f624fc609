import { text } from '../../../base/wire/shape.ts';
import type { SpecOption } from './option.ts';

export const hostnameOption: SpecOption<string> = {
  key: 'TaskTemplate.ContainerSpec.Hostname',
  check: text(),
  toDocker: (Hostname) => ({ Hostname }),
  // Docker answers a host name in DNS, and `network/dns/reserved-names.ts` cannot prevent that for a name
  // from a template.
  reach: { of: (name) => (name.includes('{{') ? 'mesh' : 'stack') },
};
