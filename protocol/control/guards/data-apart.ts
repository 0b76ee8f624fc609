/** Finds tasks that could never reach their data (rule D9). Otherwise they would wait for ever. */

import { emptyCandidate } from '../../auction/candidates/candidates.ts';
import type { Failure } from '../../base/contract/errors.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { failure } from '../../base/failures/errors.ts';
import { isBindPath } from '../../base/formats/folder.ts';
import type { HostId } from '../../base/identity.ts';
import { slotOf } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { hostBody, hostName, knownHosts } from '../../membership/verdict/view.ts';
import { unmetConstraint } from '../../model/services/constraints/parse.ts';
import { isGlobal, replicasOf } from '../../model/services/read.ts';
import { followedWriterFolders } from '../../model/services/read-folders.ts';
import { anonymousDataOf } from '../../model/volumes/anonymous-data.ts';
import { volumeExists, volumeHome } from '../../model/volumes/home.ts';
import { isLostHomeMarker } from '../../model/volumes/lost.ts';
import { remoteVolumesOf, replicaVolumeName, volumeSources } from '../../model/volumes/of-slot.ts';
import { decideSharing } from '../../model/volumes/sharing.ts';
import type { Change, GuardFault } from './change.ts';
import { faultsPerService, specsAfterChange } from './change.ts';
import { OWN_VOLUMES_ADVICE } from './shared-volume.ts';

interface Data {
  volume: string;
  host: HostId;
}

/** Names the volumes and folders that tie a service to a host. */
const tiesOf = (spec: ServiceSpec): string[] => [...volumeSources(spec), ...followedWriterFolders(spec)];

export function unreachableDataGuard(state: State, change: Change): GuardFault[] {
  const found = change.facts?.volumes?.found ?? {};
  const services = change.services.filter(({ spec }) => !isGlobal(spec));
  const specs = specsAfterChange(state, change);
  const ofReplicas = faultsPerService({ ...change, services }, ({ held, spec }) => {
    const anonymousAt = (index: number): string[] =>
      held
        ? anonymousDataOf(state, { ...held, spec }, slotOf(held.id, index)).map(({ volume }) => volume)
        : [];
    if (tiesOf(spec).length === 0 && state.table.unnamedBySlot.size === 0) return null;
    const shared = new Set(
      volumeSources(spec).filter((source) => decideSharing(state, source, specs, found)),
    );
    // Volumes on a file server can go to another host.
    const remote = remoteVolumesOf({ spec });
    const local = volumeSources(spec).filter((source) => !remote.includes(replicaVolumeName(source, 1)));
    const data = Array.from({ length: replicasOf(spec) }, (_, at) => {
      const names = local.map((source) => (shared.has(source) ? source : replicaVolumeName(source, at + 1)));
      return dataOf(state, [...names, ...anonymousAt(at + 1), ...followedWriterFolders(spec)], found);
    });
    const common = local.find((source) => shared.has(source) && !isBindPath(source));
    return [
      ...data.map((own) => faultOf(state, spec, own)),
      common && spreadFault(state, common, data.flat()),
    ];
  });
  const nowhere = nowhereFault(
    state,
    services.map(({ spec }) => spec),
  );
  return nowhere ? [...ofReplicas, nowhere] : ofReplicas;
}

/** Replicas whose own volumes are on several hosts cannot get one more volume, which they would share. */
function spreadFault(state: State, shared: string, [first, ...others]: Data[]): string | null {
  const apart = others.find(({ host }) => host !== first?.host);
  if (!first || !apart || volumeExists(state, shared)) return null;
  return `its replicas cannot share ${shared}, since ${first.volume} is on ${hostName(state, first.host)} and ${apart.volume} on ${hostName(state, apart.host)}: ${OWN_VOLUMES_ADVICE}`;
}

/**
 * Finds services that share a new volume if no single host meets the constraints of all of them. A service
 * that suits no host at all is accepted, since it may wait for a new host.
 */
function nowhereFault(state: State, specs: ServiceSpec[]): Failure | null {
  const ties = specs.flatMap((spec, at) => tiesOf(spec).map((source) => ({ source, at })));
  const tied = Map.groupBy(ties, ({ source }) => source);
  const singles = [...tied.keys()].map((source) => [source]);
  // A reader ties all the folders that it follows to one host.
  for (const group of [...singles, ...specs.map(followedWriterFolders)]) {
    const places = new Set(group.flatMap((source) => tied.get(source) ?? []).map(({ at }) => at));
    const users = [...places].sort((a, b) => a - b).map((at) => specs[at]!);
    const isNew = (source: string) => !volumeExists(state, source) && decideSharing(state, source, specs);
    if (users.length < 2 || !group.some(isNew)) continue;
    const hosts = knownHosts(state).map((host) => emptyCandidate(state, host));
    const suiting = users.map(({ TaskTemplate }) =>
      hosts.filter((host) => unmetConstraint(host, TaskTemplate.Placement?.Constraints ?? []) === null),
    );
    if (suiting.some(({ length }) => length === 0)) continue;
    const homes = dataOf(state, group, {});
    const possible = hosts.filter(({ host }) => homes.every((home) => home.host === host));
    if (possible.some((host) => suiting.every((able) => able.includes(host)))) continue;
    const names = users.map(({ Name }) => Name).join(', ');
    return failure(
      'BAD_SPEC',
      `services ${names}: no host meets the constraints of all of them, but they must run on the same host, since they share ${group.join(', ')}`,
    );
  }
  return null;
}

/** Returns the volumes in `names` that exist, each with the host that its task has to run on. */
const dataOf = (state: State, names: string[], found: Record<string, HostId[]>): Data[] =>
  names.flatMap((volume) => {
    const host = volumeExists(state, volume)
      ? volumeHome(state, volume)
      : isBindPath(volume)
        ? null
        : found[volume]?.[0];
    return host && !isLostHomeMarker(host) ? { volume, host } : [];
  });

function faultOf(state: State, spec: ServiceSpec, [first, ...others]: Data[]): string | null {
  if (!first) return null;
  const at = ({ volume, host }: Data): string => `${volume} on ${hostName(state, host)}`;
  const apart = others.find(({ host }) => host !== first.host);
  if (apart)
    return `one task cannot mount both ${at(first)} and ${at(apart)}, since they are on different hosts`;
  // The labels of a removed host are unknown, so its constraints cannot be checked.
  if (!hostBody(state, first.host)) return null;
  const constraints = spec.TaskTemplate.Placement?.Constraints ?? [];
  const unmet = unmetConstraint(emptyCandidate(state, first.host), constraints);
  return unmet === null
    ? null
    : `its data is in ${at(first)}, but its constraints rule out that host (${unmet})`;
}
