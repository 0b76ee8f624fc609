/** Makes a deploy follow the folders that its bind mounts lead to now (rules D25, D26). */

import type { ServiceSpec } from '../../../base/contract/spec.ts';
import type { StaleFolder } from '../../../base/engine.ts';
import { isServerType } from '../../../base/formats/folder.ts';
import { MOUNT_POINTS_LABEL } from '../../../base/formats/labels.ts';
import type { HostId } from '../../../base/identity.ts';
import { slotService } from '../../../base/slot.ts';
import type { State } from '../../../base/state.ts';
import { sortedNames } from '../../../membership/verdict/view.ts';
import { deviceOf } from '../../../model/services/options/mounts.ts';
import { isGlobal, isJob, replicasOf } from '../../../model/services/read.ts';
import { mountPointOf, sharedFoldersOf } from '../../../model/services/shared-folders.ts';
import { foldersOf } from '../../../model/volumes/folders.ts';
import { madeOf } from '../../../model/volumes/of-slot.ts';
import { claimsOfOrigin } from '../../../rows/records/table.ts';
import { renewed } from '../../change/renewal.ts';
import type { Step } from '../../guards/change.ts';
import type { Source } from '../../guards/folders.ts';
import { HAPPENED, staleOf } from '../../guards/folders.ts';
import { formerCopyNotes } from './former-copies.ts';

const mountsOf = ({ findings }: Source, path: string) =>
  (findings?.volumes?.folders ?? []).flatMap(({ mounts }) => mounts.filter((mount) => mount.path === path));

const isRenewed = ({ change }: StaleFolder): boolean => change === 'replaced' || change === 'accepted';

/** Completes a specification with the mount points of its shared folders, and renews containers whose folder was replaced. */
export function withFolders(state: State, source: Source, step: Step): ServiceSpec {
  const spec = source.origin === 'restore' ? step.spec : withMountPoints(source, step);
  const { held } = step;
  // The next run of a job gets the new folder anyway.
  if (!held || isJob(spec) || !staleOf(state, source, step).some(isRenewed)) return spec;
  return renewed(state, held, spec);
}

/** The deepest point that any deploy has seen counts, since the file server may be away just now. */
function withMountPoints(source: Source, { held, spec }: Step): ServiceSpec {
  const points = sharedFoldersOf(spec).flatMap((path) => {
    const seen = [
      mountPointOf(held?.spec ?? {}, path),
      ...mountsOf(source, path)
        .map(({ point }) => point)
        .sort(),
    ];
    const deepest = seen.reduce((a, b) => (b.length > a.length ? b : a));
    return deepest === '/' ? [] : [[path, deepest]];
  });
  const { [MOUNT_POINTS_LABEL]: given, ...Labels } = spec.Labels ?? {};
  if (points.length === 0) return given === undefined ? spec : { ...spec, Labels };
  return { ...spec, Labels: { ...Labels, [MOUNT_POINTS_LABEL]: JSON.stringify(Object.fromEntries(points)) } };
}

export function folderNotes(state: State, source: Source, step: Step): string[] {
  const { held, spec } = step;
  const stale = Map.groupBy(
    isJob(spec) ? [] : staleOf(state, source, step),
    ({ path, change }) => `${path} ${change}`,
  );
  const ofStale = [...stale.values()].map((all) => {
    const first = all[0]!;
    const hosts = sortedNames(state, [...new Set(all.map(({ host }) => host))]).join(', ');
    const then = isRenewed(first)
      ? 'its tasks get new containers'
      : 'its tasks keep the old files, and cannot be restarted there';
    const isDevice = madeOf(spec).some(([, made]) => deviceOf(made) === first.path);
    const but =
      isDevice && isRenewed(first)
        ? '. Docker keeps the old folder while any container uses its volume: if several do, scale them to 0 first'
        : '';
    return `${first.path} on ${hosts} ${HAPPENED[first.change]}, so ${then}${but}`;
  });
  const ofSharing = foldersOf(spec).flatMap(({ path, isWritten, sharedAt }) => {
    const server = mountsOf(source, path).find(({ type }) => isServerType(type));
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
  const runsOn = (host: HostId): boolean =>
    claimsOfOrigin(state.table, host).some(
      ({ row, body }) => slotService(row.id) === held?.id && body.container !== null,
    );
  const silent =
    foldersOf(spec).length > 0 && source.origin === 'file'
      ? (source.findings?.volumes?.unjudged?.filter(runsOn) ?? [])
      : [];
  const ofSilent = sortedNames(state, silent).map(
    (host) => `${host} did not answer, so shoal could not check whether its bind mounts were replaced`,
  );
  const ofCopies = formerCopyNotes(held?.spec, spec);
  return [...ofCopies, ...ofStale, ...ofSilent, ...ofSharing].map((text) => `${spec.Name}: ${text}`);
}
