/**
 * Recognizes a Redis or Valkey server that is told to save its data, with no volume to keep it (rule D18).
 */

import type { TaskTemplate } from '../../base/contract/spec.ts';
import { checkedMountsOf } from '../services/options/mounts.ts';

export const REDIS_SERVER_PATTERN = /\b(?:redis|valkey)-server\b/;
/** The official images start the server if the command begins with an option or a config file. */
export const REDIS_BARE_ARGS_PATTERN = /^-|\.conf$/;
export const REDIS_DIR_PATTERN = /--dir\s+['"]?([^\s'"]+)/;
const ASKS_TO_SAVE = /--appendonly\s+yes\b|--save\s+\d+\s+\d/i;

/**
 * `declared`: the paths at which the image declares volumes. A tmpfs counts as a mount, since that is how an
 * operator declares a cache.
 */
export function redisSavesWithoutMount(template: TaskTemplate, declared: readonly string[]): boolean {
  const { Command, Args } = template.ContainerSpec;
  const command = [Command ?? [], Args ?? []].flat().join(' ').replace(/['"]/g, '');
  const words = command.split(/\s+/);
  const isServer = REDIS_SERVER_PATTERN.test(command) || REDIS_BARE_ARGS_PATTERN.test(words[0] ?? '');
  if (!isServer || !ASKS_TO_SAVE.test(command)) return false;
  const writable = checkedMountsOf(template).filter((mount) => mount.Type === 'tmpfs' || !mount.ReadOnly);
  const paths = [...declared, ...writable.map(({ Target }) => Target)];
  const dir = REDIS_DIR_PATTERN.exec(command)?.[1];
  if (dir?.startsWith('/')) return !paths.some((path) => `${dir}/`.startsWith(path.replace(/\/*$/, '/')));
  // The image or a config file chooses the folder, so it may be any mount but the files that the command
  // names.
  return paths.every((path) => words.includes(path));
}
