/**
 * Chooses the host for the data of new tasks, in the same batch as the command (rule D4). Otherwise both
 * sides of a partition that follows at once would create a volume.
 */

import { emptyCandidate, whyDataElsewhere } from '../../auction/candidates/candidates.ts';
import { canRunGroup } from '../../auction/filters/feasible.ts';
import { nominate } from '../../auction/placement/nominate.ts';
import { isBoundToSite, preferredSite } from '../../auction/placement/stack-site.ts';
import { tasksTiedToVolume, whyCannotRunVolumeTasks } from '../../auction/placement/volume-users.ts';
import { specifiedSlots, viewSlot } from '../../auction/slots/slots.ts';
import { taskGroupHost } from '../../auction/slots/together.ts';
import { storeServiceWithDependencies } from '../../auction/start-order/dependency-status.ts';
import { isBindPath } from '../../base/formats/folder.ts';
import type { HostId } from '../../base/identity.ts';
import { type Slot, slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { confirmedSiteOf, hasSites } from '../../membership/verdict/sites.ts';
import { colocatedServices, colocationLeader, findColocationGroups } from '../../model/services/groups.ts';
import { isGlobal, isOneOff, readService, type Service } from '../../model/services/read.ts';
import { followedWriterFolders } from '../../model/services/read-folders.ts';
import { isServiceOrObjectRow } from '../../model/services/rows.ts';
import { volumeExists, volumeHome, writeHome, writeSharedFlag } from '../../model/volumes/home.ts';
import {
  hasVolumes,
  remoteVolumesOf,
  servicesUsingVolume,
  slotVolumes,
  storedSharing,
  volumeSources,
} from '../../model/volumes/of-slot.ts';
import type { VolumeFindings } from '../../model/volumes/search.ts';
import { decideSharing, wouldShareDatabase } from '../../model/volumes/sharing.ts';
import { isRemovedHost } from '../../rows/records/merge.ts';
import { isRemovedService } from '../../rows/records/service.ts';
import { volumeNameOfRowId } from '../../rows/records/volume.ts';
import { type StackVolumeSet, stackVolumeSets } from '../../views/backups/companions.ts';
import { type HostsLackingImage, hostForCompanionVolumes } from './one-host.ts';

/**
 * Call this after the rows of a command were written. `found` lists the hosts that already have each volume:
 * such a host becomes its home (rule D3).
 */
export function chooseVolumeHomes(
  state: State,
  found: VolumeFindings['found'] = {},
  lacking: HostsLackingImage = {},
): void {
  const changed = [...servicesToPlace(state)].flatMap((id) => readService(state.table, id) ?? []);
  const isReader = ({ spec }: Service): boolean => followedWriterFolders(spec).length > 0;
  // Writers choose first, since the other volumes of their readers must follow them.
  const services = [
    ...changed.filter((service) => !isReader(service) && hasVolumes(service) && !isGlobal(service.spec)),
    ...changed.filter(isReader),
  ];
  if (services.length === 0) return;
  const sharing = decideSharingOf(
    state,
    changed,
    services.flatMap(({ spec }) => volumeSources(spec)),
    found,
  );
  // Placement reads `state.services`, so put all changed services there first: they may share a volume or a
  // host. Later steps find them unchanged.
  for (const service of changed) storeServiceWithDependencies(state, service);
  state.groups = findColocationGroups(state.services);
  for (const service of services)
    for (const slot of specifiedSlots(state, service)) voidHomes(state, service, slot);
  for (const [source, isShared] of sharing)
    if (storedSharing(state, source) !== isShared) writeSharedFlag(state, source, isShared);
  // Data that exists already decides at which site the rest of its stack begins (rule C62).
  const isFound = (service: Service): boolean =>
    hasSites(state) && !isReader(service) && volumeSources(service.spec).some((name) => found[name]?.length);
  const facts: Facts = { found, lacking, sets: new Map() };
  for (const service of new Set([...services.filter(isFound), ...services]))
    for (const slot of specifiedSlots(state, service)) chooseHome(state, service, slot, facts);
}

interface Facts {
  found: VolumeFindings['found'];
  lacking: HostsLackingImage;
  /** by stack, filled when they are first needed */
  sets: Map<string, StackVolumeSet[]>;
}

/** Call this while `state.services` has the services from before the command (rule D9). */
function decideSharingOf(
  state: State,
  changed: readonly Service[],
  sources: readonly string[],
  found: VolumeFindings['found'],
): Map<string, boolean> {
  const others = [...state.services.values()].filter(
    ({ id }) => !isRemovedService(state.table, id) && changed.every((one) => one.id !== id),
  );
  const specs = [...changed, ...others].map(({ spec }) => spec);
  const isShared = (source: string): boolean => {
    // No guard refuses a restore, so this keeps the replicas of a restored database apart.
    const isUnsafe =
      storedSharing(state, source) !== true && specs.some((spec) => wouldShareDatabase(spec, source));
    return !isUnsafe && decideSharing(state, source, specs, found);
  };
  return new Map(sources.map((source) => [source, isShared(source)]));
}

/**
 * Revokes the choice of a home that the service now rules out, unless that host has created the volume. A
 * volume on a file server gets the host that runs its task as its home, since the two may differ after
 * several replicas have used it. A home that was removed before this service existed is revoked too.
 */
function voidHomes(state: State, service: Service, slot: Slot): void {
  const holder = holderOf(state, service, slot);
  for (const name of remoteVolumesOf(service)) {
    const home = volumeHome(state, name);
    if (holder !== undefined && home !== holder) writeHome(state, name, holder, true);
    else if (home !== null && isRemovedHost(state.table, home)) writeHome(state, name, null, false);
  }
  for (const name of dataOf(state, service, slot)) {
    const home = volumeHome(state, name);
    if (home === null || volumeExists(state, name)) continue;
    // Readers may be running at the home of a folder that no writer has created yet.
    if (isOneOff(service) && isBindPath(name)) continue;
    const candidate = emptyCandidate(state, home);
    if (
      candidate.drained ||
      candidate.paused ||
      !canRunGroup(state, home, [service, ...colocatedServices(state, slot)])
    )
      writeHome(state, name, null, false);
  }
}

/**
 * Names the volumes of a task, and the folders that it reads. Their writer may belong to a profile that is
 * not deployed yet.
 */
const dataOf = (state: State, service: Service, slot: Slot): string[] => [
  ...slotVolumes(state, service, slot).map(({ name }) => name),
  ...followedWriterFolders(service.spec),
];

/** Services that this command has changed, and those whose volume it has given up. */
const servicesToPlace = (state: State): Set<string> =>
  new Set(
    state.out.written.flatMap(({ row }) => {
      if (row.kind === 'volume')
        return servicesUsingVolume(state, volumeNameOfRowId(row.id)).map(({ id }) => id);
      return isServiceOrObjectRow(row) ? row.id : [];
    }),
  );

function holderOf(state: State, service: Service, slot: Slot): HostId | undefined {
  const { holder, older, leaving } = viewSlot(state, service, slot);
  return (holder ?? older[0] ?? leaving[0])?.row.origin;
}

function chooseHome(state: State, service: Service, slot: Slot, facts: Facts): void {
  const { found } = facts;
  const homeless = dataOf(state, service, slot).filter((name) => volumeHome(state, name) === null);
  const remote = remoteVolumesOf(service);
  const missing = homeless.filter((name) => {
    const [host] = isBindPath(name) || remote.includes(name) ? [] : (found[name] ?? []);
    if (host !== undefined) writeHome(state, name, host, true);
    return host === undefined;
  });
  if (missing.length === 0) return;
  const host = taskGroupHost(state, slot) ?? suitingHost(state, slot, missing, facts);
  if (!host) return;
  // The home of a volume on a file server is final at once, even if that host fails before it reports the
  // volume (rule D7).
  for (const name of missing)
    writeHome(state, name, host, remote.includes(name) || (found[name]?.includes(host) ?? false));
  state.openSlots.set(slot, { since: state.now, expected: host });
}

/**
 * Returns the best host for the leader of the slot's group, since co-located tasks follow their leader. A
 * task with a bind mount goes to a host that has the folder.
 */
function suitingHost(
  state: State,
  slot: Slot,
  volumes: string[],
  { found, lacking, sets: known }: Facts,
): HostId | null {
  const leader = colocationLeader(state, slot);
  const service = state.services.get(slotService(leader));
  const [nomination] = service ? nominate(state, service, [leader], null) : [];
  if (!service || !nomination) return null;
  const { stack } = service;
  if (stack !== null && !known.has(stack)) known.set(stack, stackVolumeSets(state, stack));
  const sets = stack === null || volumes.some(isBindPath) ? [] : known.get(stack)!;
  const folders = volumes.filter(isBindPath);
  const ranked = nomination.ranking.map(({ host }) => host);
  const hasFolder = (host: HostId): boolean => folders.some((name) => found[name]?.includes(host));
  const suiting =
    folders.length === 0 ? ranked : preferring(ranked, (host) => suitsReaders(state, host, folders));
  const able = nearTiedData(state, preferring(suiting, hasFolder), volumes, found);
  const site = preferredSite(state, service);
  const isAtSite = (host: HostId): boolean => confirmedSiteOf(state, host) === site;
  const isBound = site !== null && isBoundToSite(state, service, leader, site);
  if (isBound && !ranked.some(isAtSite) && !able.some(hasFolder)) return null;
  // The files that the operator's compose file names are on this host.
  if (able.includes(state.self) && hasFolder(state.self)) return state.self;
  const best = preferring(able, isAtSite);
  if (folders.length > 0 && best.includes(state.self)) return state.self;
  return hostForCompanionVolumes(state, slot, best, sets, found, lacking) ?? best[0] ?? null;
}

/**
 * Prefers the hosts that suit all tasks that share these volumes, and have their other data. A task with data
 * on two hosts could never start.
 */
function nearTiedData(
  state: State,
  hosts: HostId[],
  volumes: string[],
  found: VolumeFindings['found'],
): HostId[] {
  // One task mounts all these volumes, so the first volume is enough to find the users of all.
  const users = tasksTiedToVolume(state, volumes[0]!);
  // A global service runs on every host, so it ties nothing together.
  if (users.some(({ service }) => isGlobal(service.spec))) return hosts;
  const tied = users.flatMap(({ names }) => names).filter((name) => !volumes.includes(name));
  const services = [...new Set(users.map(({ service }) => service))];
  const suitAll = (some: HostId[]): HostId[] =>
    preferring(some, (host) => canRunGroup(state, host, services));
  if (tied.length === 0) return suitAll(hosts);
  const holders = tied.flatMap((name) => volumeHome(state, name) ?? found[name] ?? []);
  const near = suitAll(preferring(hosts, (host) => holders.includes(host)));
  const roomy = preferring(near, (host) => whyCannotRunVolumeTasks(state, host, users) === null);
  return tied.some(isBindPath) ? preferring(roomy, (host) => host === state.self) : roomy;
}

const preferring = (hosts: HostId[], isBetter: (host: HostId) => boolean): HostId[] =>
  hosts.some(isBetter) ? hosts.filter(isBetter) : hosts;

/**
 * True if the needs and the data of all readers of these folders, and of their other writers, allow this
 * host.
 */
function suitsReaders(state: State, host: HostId, folders: readonly string[]): boolean {
  const readers = [...state.services.values()].filter(({ spec }) =>
    followedWriterFolders(spec).some((path) => folders.includes(path)),
  );
  const followed = readers.flatMap(({ spec }) => followedWriterFolders(spec));
  const writers = followed
    .flatMap((path) => servicesUsingVolume(state, path))
    .filter(({ spec }) => !isGlobal(spec));
  const group = [...readers, ...writers].filter((service) => specifiedSlots(state, service).length > 0);
  const slots = group.flatMap((service) => specifiedSlots(state, service));
  return canRunGroup(state, host, group) && slots.every((slot) => !whyDataElsewhere(state, host, slot));
}
