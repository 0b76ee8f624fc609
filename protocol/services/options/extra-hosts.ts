import { type Check, list, ShapeError, text } from '../../wire/shape.ts';
import type { Option } from './option.ts';

/** One line of `/etc/hosts`: an address and one or more names. */
const line: Check<string> = (value, path) => {
  const checked = text()(value, path);
  if (!/^\S+( +\S+)+$/.test(checked))
    throw new ShapeError(`${path}: expected an address, a space and a name`);
  return checked;
};

export const extraHosts: Option<string[]> = {
  key: 'TaskTemplate.ContainerSpec.Hosts',
  check: list(line),
  toDocker: (lines) => {
    const ExtraHosts = lines.flatMap((given) => {
      const [address, ...names] = given.split(/ +/);
      return names.map((name) => `${name}:${address}`);
    });
    return { HostConfig: { ExtraHosts } };
  },
  needs: 'extra_hosts',
};
