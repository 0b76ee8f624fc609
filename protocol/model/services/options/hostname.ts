import { text } from '../../../base/wire/shape.ts';
import type { Option } from './option.ts';

export const hostname: Option<string> = {
  key: 'TaskTemplate.ContainerSpec.Hostname',
  check: text(),
  toDocker: (Hostname) => ({ Hostname }),
  // Docker answers a host name in DNS, and `network/dns/left-names.ts` cannot prevent that for a name from a template.
  reach: { of: (name) => (name.includes('{{') ? 'mesh' : 'stack') },
};
