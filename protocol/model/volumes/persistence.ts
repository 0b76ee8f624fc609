/** Recognizes a Redis or Valkey server that is told to save its data, with no volume to keep it (rule D18). */

import type { TaskTemplate } from '../../base/contract/spec.ts';
import { allMountsIn } from '../services/options/mounts.ts';

export const REDIS_SERVER = /\b(?:redis|valkey)-server\b/;
/** The official images start the server if the command begins with an option or a config file. */
export const ONLY_ARGUMENTS = /^-|\.conf$/;
export const DIR_OPTION = /--dir\s+['"]?([^\s'"]+)/;
const ASKS_TO_SAVE = /--appendonly\s+yes\b|--save\s+\d+\s+\d/i;

/** `declared`: the paths at which the image declares volumes. A tmpfs counts as a mount, since that is how an operator declares a cache. */
export function savesWithoutMount(template: TaskTemplate, declared: readonly string[]): boolean {
  const { Command, Args } = template.ContainerSpec;
  const command = [Command ?? [], Args ?? []].flat().join(' ').replace(/['"]/g, '');
  const words = command.split(/\s+/);
  const isServer = REDIS_SERVER.test(command) || ONLY_ARGUMENTS.test(words[0] ?? '');
  if (!isServer || !ASKS_TO_SAVE.test(command)) return false;
  const writable = allMountsIn(template).filter((mount) => mount.Type === 'tmpfs' || !mount.ReadOnly);
  const paths = [...declared, ...writable.map(({ Target }) => Target)];
  const dir = DIR_OPTION.exec(command)?.[1];
  if (dir?.startsWith('/')) return !paths.some((path) => `${dir}/`.startsWith(path.replace(/\/*$/, '/')));
  // The image or a config file chooses the folder, so it may be any mount but the files that the command names.
  return paths.every((path) => words.includes(path));
}
