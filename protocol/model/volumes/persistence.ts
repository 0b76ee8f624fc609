/** Gives a volume to a Redis or Valkey server that is told to save its data, and has no mount (rule D18). */

import type { ServiceSpec, TaskTemplate } from '../../base/contract/spec.ts';
import type { ContainerOptions } from '../../base/engine.ts';
import { cleanPath, isPathWithin } from '../../base/formats/folder.ts';
import { containerJoins } from '../services/options/joins.ts';
import { checkedMountsOf } from '../services/options/mounts.ts';

export const REDIS_SERVER_PATTERN = /\b(?:redis|valkey)-server\b/;
/** The official images start the server if the command begins with an option or a config file. */
export const REDIS_BARE_ARGS_PATTERN = /^-|\.conf$/;
export const REDIS_DIR_PATTERN = /--dir\s+['"]?([^\s'"]+)/;
const ASKS_TO_SAVE = /--appendonly\s+yes\b|--save\s+\d+\s+\d/i;

/** The folder of the official images. Those of Redis 8 and Valkey declare no volume there. */
const DEFAULT_DIR = '/data';

/** A tmpfs counts as a mount, since that is how an operator declares a cache. */
function unmountedSaveFolder(template: TaskTemplate): string | undefined {
  const { Command, Args } = template.ContainerSpec;
  const command = [Command ?? [], Args ?? []].flat().join(' ').replace(/['"]/g, '');
  const words = command.split(/\s+/);
  const isServer = REDIS_SERVER_PATTERN.test(command) || REDIS_BARE_ARGS_PATTERN.test(words[0] ?? '');
  if (!isServer || !ASKS_TO_SAVE.test(command)) return undefined;
  const mounts = checkedMountsOf(template);
  const dir = REDIS_DIR_PATTERN.exec(command)?.[1];
  const isGiven = dir?.startsWith('/') === true;
  const folder = cleanPath(isGiven ? dir : DEFAULT_DIR);
  if (folder === '/' || mounts.some(({ Target }) => isPathWithin(folder, cleanPath(Target))))
    return undefined;
  // The image or a config file may choose any mount but the files that the command names.
  const writable = mounts.filter((mount) => mount.Type === 'tmpfs' || !mount.ReadOnly);
  return isGiven || writable.every(({ Target }) => words.includes(Target)) ? folder : undefined;
}

/** Adds a mount without a source. It is no part of the specification, so it replaces no container. */
export function withSaveVolume(options: ContainerOptions, spec: ServiceSpec): ContainerOptions {
  const Target = unmountedSaveFolder(spec.TaskTemplate);
  const { HostConfig = {} } = options;
  if (Target === undefined || containerJoins(spec).some(({ part }) => part === 'volumes')) return options;
  const Mounts = [HostConfig['Mounts'] ?? [], { Type: 'volume', Source: '', Target }].flat();
  return { ...options, HostConfig: { ...HostConfig, Mounts } };
}
