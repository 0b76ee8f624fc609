/**
 * Says which folders of bind mounts were replaced, which of them hosts share, and which are no data
 * (rules D6, D25, D26).
 */

import type { StaleBindMount } from '../../base/engine.ts';
import { isNetworkFileSystem } from '../../base/formats/folder.ts';
import type { State } from '../../base/state.ts';
import { sortedNames } from '../../membership/verdict/view.ts';
import { bindDeviceOf } from '../../model/services/options/mounts.ts';
import { hasJobMode, isGlobal, replicasOf } from '../../model/services/read.ts';
import { sharedFoldersOf } from '../../model/services/shared-folders.ts';
import { bindMountPlansOf } from '../../model/volumes/folders.ts';
import { volumeDrivers } from '../../model/volumes/of-slot.ts';
import type { ChangeStep } from '../guards/change.ts';
import { type OriginAndFacts, STALE_MOUNT_TEXTS, staleBindMountsOf } from '../guards/folders.ts';
import { uncheckedHostsOf } from '../guards/unchecked-folders.ts';

export const reportedMountsAt = ({ facts }: OriginAndFacts, path: string) =>
  (facts?.volumes?.folders ?? []).flatMap(({ mounts }) => mounts.filter((mount) => mount.path === path));

export const isFolderReplaced = ({ change }: StaleBindMount): boolean =>
  change === 'replaced' || change === 'accepted';

export function replacedFolderNotes(state: State, step: ChangeStep, source: OriginAndFacts): string[] {
  const { spec } = step;
  const stale = Map.groupBy(
    hasJobMode(spec) ? [] : staleBindMountsOf(state, source, step),
    ({ path, change }) => `${path} ${change}`,
  );
  return [...stale.values()].map((all) => {
    const first = all[0]!;
    const hosts = sortedNames(state, [...new Set(all.map(({ host }) => host))]).join(', ');
    const then = isFolderReplaced(first)
      ? 'its tasks get new containers'
      : 'its tasks keep the old files, and cannot be restarted there';
    const isDevice = volumeDrivers(spec).some(([, made]) => bindDeviceOf(made) === first.path);
    const but =
      isDevice && isFolderReplaced(first)
        ? '. Docker keeps the old folder while any container uses its volume: if several do, scale them to 0 first'
        : '';
    return `${spec.Name}: ${first.path} on ${hosts} ${STALE_MOUNT_TEXTS[first.change]}, so ${then}${but}`;
  });
}

export function sharedFolderNotes(
  _state: State,
  { held, spec }: ChangeStep,
  source: OriginAndFacts,
): string[] {
  const notes = bindMountPlansOf(spec).flatMap(({ path, isWritten, sharedAt }) => {
    const server = reportedMountsAt(source, path).find(({ type }) => isNetworkFileSystem(type));
    if (sharedAt === undefined)
      return server && isWritten && !isGlobal(spec)
        ? `${path} is on ${server.type}. If all hosts share it, \`x-shoal: {shared: true}\` on its mount lets the tasks spread and move; in a network partition even a single replica may then write from two hosts at once`
        : [];
    const isNew =
      !held || !sharedFoldersOf(held.spec).includes(path) || replicasOf(held.spec) !== replicasOf(spec);
    return [
      ...(isNew && isWritten
        ? [
            `several hosts may write ${path} at the same time: during an update or a network partition, even a single replica can run twice`,
          ]
        : []),
      ...(sharedAt === '/'
        ? [
            `${path} is not on a separate mount on any host, so every host with that path accepts tasks: is it really shared?`,
          ]
        : []),
    ];
  });
  return notes.map((text) => `${spec.Name}: ${text}`);
}

export function uncheckedFolderNotes(state: State, step: ChangeStep, source: OriginAndFacts): string[] {
  const { spec } = step;
  const silent = bindMountPlansOf(spec).length > 0 ? uncheckedHostsOf(state, step, source) : [];
  return silent.map(
    (host) =>
      `${spec.Name}: ${host} did not answer, so shoal could not check whether its bind mounts were replaced`,
  );
}
