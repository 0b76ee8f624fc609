/** Makes a deploy follow the folders that its bind mounts lead to now (rules D25, D26). */

import type { Failure } from '../contract/errors.ts';
import type { ServiceSpec } from '../contract/spec.ts';
import { foldersOf } from '../data/volumes/folders.ts';
import { isOfSource, madeOf } from '../data/volumes/of-slot.ts';
import type { StaleFolder } from '../engine.ts';
import type { HostId } from '../identity.ts';
import type { Command } from '../input.ts';
import { hostName, hostWord, sortedNames } from '../membership/view.ts';
import { isWantedIn } from '../placement/rollout-rows.ts';
import { claimsOfOrigin } from '../records/table.ts';
import { deviceOf } from '../services/options/mounts.ts';
import { isGlobal, isJob, replicasOf, type Service } from '../services/read.ts';
import { mountPointOf, readSharedFolders, sharedFoldersOf } from '../services/shared-folders.ts';
import { failure } from '../shared/errors.ts';
import { isServerType } from '../shared/folder.ts';
import { MOUNT_POINTS_LABEL, SHARED_FOLDERS_LABEL } from '../shared/labels.ts';
import { shellWord } from '../shared/shell-word.ts';
import { hasTemplate } from '../shared/templates.ts';
import { slotService, splitClaimId } from '../slot.ts';
import type { State } from '../state.ts';
import { renewed } from './renewal.ts';

type Deploy = Extract<Command, { command: 'deploy' }>;

interface Wanted {
  held: Service | undefined;
  spec: ServiceSpec;
}

const mountsOf = ({ volumes }: Deploy, path: string) =>
  (volumes?.folders ?? []).flatMap(({ mounts }) => mounts.filter((mount) => mount.path === path));

/** Docker's clients send a whole service to scale it, and a restore deploys what has run before. Neither is judged. */
function staleOf(
  state: State,
  { volumes, edit, exact }: Deploy,
  { held, spec }: Wanted,
): (StaleFolder & { host: HostId })[] {
  if (!held || edit || exact) return [];
  const counts = ({ claim, path, isWritten, change }: StaleFolder): boolean => {
    const { slot, generation } = splitClaimId(claim);
    if (slotService(slot) !== held.id || !foldersOf(spec).some((one) => isOfSource(one.path, path)))
      return false;
    // A container of an older version is being replaced anyway, so only its data matters.
    return isWantedIn(state, held, slot, generation) || (isWritten && change !== 'accepted');
  };
  return (volumes?.folders ?? []).flatMap(({ host, stale }) =>
    stale.filter(counts).map((one) => ({ ...one, host })),
  );
}

const isRenewed = ({ change }: StaleFolder): boolean => change === 'replaced' || change === 'accepted';

const HAPPENED = {
  replaced: 'was replaced',
  accepted: 'was replaced',
  gone: 'is gone',
  bare: 'has lost its mount',
};

export function refuseFolders(state: State, command: Deploy, all: readonly Wanted[]): Failure | null {
  for (const wanted of all) {
    const fault = sharingFault(wanted.spec) ?? lossOf(state, command, wanted);
    if (fault !== null) return failure('BAD_SPEC', `service ${wanted.spec.Name}: ${fault}`);
  }
  return null;
}

function sharingFault(spec: ServiceSpec): string | null {
  const shared = readSharedFolders(spec);
  if (!shared)
    return `write the label ${SHARED_FOLDERS_LABEL} as a list of paths, such as ["/srv/nas/uploads"]`;
  const filled = shared.find(hasTemplate);
  if (filled !== undefined) return `the shared folder ${filled} has a template: share the folder above it`;
  const unknown = shared.find((path) => !foldersOf(spec).some((folder) => folder.path === path));
  return unknown === undefined
    ? null
    : `the shared folder ${unknown} is none of its bind mounts with files: take it out of ${SHARED_FOLDERS_LABEL}`;
}

/** Returns why a new container might not get the data that the running one has written. */
function lossOf(state: State, command: Deploy, wanted: Wanted): string | null {
  const lost = staleOf(state, command, wanted).filter(
    ({ isWritten, change }) => isWritten && change !== 'accepted',
  );
  const [first] = lost;
  if (!first) return null;
  const { path, host, change } = first;
  const isOnSeveral = change !== 'bare' && lost.some((one) => one.path === path && one.host !== host);
  const accept = `shoal volume accept ${shellWord(path)}${isOnSeveral ? '' : ` --host ${shellWord(hostWord(state, host))}`}`;
  const back =
    change === 'bare' ? 'mount its disk again' : `put that back, or copy its files out by \`shoal cp\``;
  return `${path} on ${hostName(state, host)} ${HAPPENED[change]}, and the task still writes to the former one, which may have its data: ${back}. \`${accept}\` goes on with what is there now`;
}

/** Completes a specification with the mount points of its shared folders, and renews containers whose folder was replaced. */
export function withFolders(state: State, command: Deploy, wanted: Wanted): ServiceSpec {
  const spec = command.exact ? wanted.spec : withMountPoints(command, wanted);
  const { held } = wanted;
  // The next run of a job gets the new folder anyway.
  if (!held || isJob(spec) || !staleOf(state, command, wanted).some(isRenewed)) return spec;
  return renewed(state, held, spec);
}

/** The deepest point that any deploy has seen counts, since the file server may be away just now. */
function withMountPoints(command: Deploy, { held, spec }: Wanted): ServiceSpec {
  const points = sharedFoldersOf(spec).flatMap((path) => {
    const seen = [
      mountPointOf(held?.spec ?? {}, path),
      ...mountsOf(command, path)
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

export function folderNotes(state: State, command: Deploy, wanted: Wanted): string[] {
  const { held, spec } = wanted;
  const stale = Map.groupBy(
    isJob(spec) ? [] : staleOf(state, command, wanted),
    ({ path, change }) => `${path} ${change}`,
  );
  const ofStale = [...stale.values()].map((all) => {
    const first = all[0]!;
    const hosts = sortedNames(state, [...new Set(all.map(({ host }) => host))]).join(', ');
    const then = isRenewed(first)
      ? 'its tasks get new containers'
      : 'its tasks keep the former files, and cannot start anew there';
    const isDevice = madeOf(spec).some(([, made]) => deviceOf(made) === first.path);
    const but =
      isDevice && isRenewed(first)
        ? '. Docker keeps the former folder while any container has its volume: if several do, scale them to 0 first'
        : '';
    return `${first.path} on ${hosts} ${HAPPENED[first.change]}, so ${then}${but}`;
  });
  const ofSharing = foldersOf(spec).flatMap(({ path, isWritten, sharedAt }) => {
    const server = mountsOf(command, path).find(({ type }) => isServerType(type));
    if (sharedAt === undefined)
      return server && isWritten && !isGlobal(spec)
        ? `${path} lies on ${server.type}. If all hosts share it, \`x-shoal: {shared: true}\` at its mount lets the tasks spread and move; in a partition even a single replica may then write twice`
        : [];
    const isNew =
      !held || !sharedFoldersOf(held.spec).includes(path) || replicasOf(held.spec) !== replicasOf(spec);
    return [
      ...(isNew && isWritten
        ? [
            `several hosts may write ${path} at the same time: in an update, and in a partition, even a single replica writes twice`,
          ]
        : []),
      ...(sharedAt === '/'
        ? [
            `no host has ${path} on a mount of its own, so each host with that path takes tasks: is it shared?`,
          ]
        : []),
    ];
  });
  const runsOn = (host: HostId): boolean =>
    claimsOfOrigin(state.table, host).some(
      ({ row, body }) => slotService(row.id) === held?.id && body.container !== null,
    );
  const silent =
    foldersOf(spec).length > 0 && !command.edit ? (command.volumes?.unjudged?.filter(runsOn) ?? []) : [];
  const ofSilent = sortedNames(state, silent).map(
    (host) => `${host} did not answer, so nobody has checked whether its bind mounts were replaced`,
  );
  return [...ofStale, ...ofSilent, ...ofSharing].map((text) => `${spec.Name}: ${text}`);
}
