/**
 * Returns notes for a deploy: which hosts may write volumes on file servers, and which changes of a volume
 * have no effect.
 */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { sameValue } from '../../base/wire/same.ts';
import { hasRemoteDriver } from '../services/options/mounts.ts';
import { isGlobal } from '../services/read.ts';
import { volumeExists } from './home.ts';
import { multiHostSourcesOf, remoteVolumesOf, volumeDrivers } from './of-slot.ts';

export function driverNotesForSpec(state: State, held: ServiceSpec | undefined, spec: ServiceSpec): string[] {
  const remote = remoteVolumesOf({ spec });
  const isOnServer = (source: string): boolean =>
    volumeDrivers(spec).some(([name, made]) => name === source && hasRemoteDriver(made));
  // Each host runs a task of a global service.
  const free = isGlobal(spec) ? remote : multiHostSourcesOf(spec).filter(isOnServer);
  const alone = isGlobal(spec) ? [] : remote;
  const before = new Map(held ? volumeDrivers(held) : []);
  const changed = volumeDrivers(spec).filter(
    ([name, made]) =>
      before.has(name) &&
      !sameValue(before.get(name) ?? null, made ?? null) &&
      (free.includes(name) || volumeExists(state, name)),
  );
  return [
    ...(free.length > 0 ? [`several hosts may write to ${free.join(', ')} at the same time`] : []),
    ...(alone.length > 0
      ? [
          `one host at a time writes to ${alone.join(', ')}: if that host is lost, \`shoal host rm\` lets another one take over`,
        ]
      : []),
    ...changed.map(
      ([name]) =>
        `volume ${name} exists, so its new driver options have no effect until \`${shoalCommand('volume', 'rm', name)}\` and a new deploy. That deletes its data, unless it is on a file server or in the folder of a \`device\``,
    ),
  ].map((text) => `${spec.Name}: ${text}`);
}
