import { list, matching } from '../../../base/wire/shape.ts';
import type { SpecOption } from './option.ts';

/** One line of `/etc/hosts`: an address and one or more names. */
const line = matching(1024, /^\S+( +\S+)+$/, 'an address, a space and a name');

export const extraHostsOption: SpecOption<string[]> = {
  key: 'TaskTemplate.ContainerSpec.Hosts',
  check: list(line),
  toDocker: (lines) => {
    const ExtraHosts = lines.flatMap((given) => {
      const [address, ...names] = given.split(/ +/);
      return names.map((name) => `${name}:${address}`);
    });
    return { HostConfig: { ExtraHosts } };
  },
  name: 'extra_hosts',
  reach: 'stack',
};
