/** The rows that this host writes about itself: certificate and host record. */

import type { HostRequirement } from '../../base/engine.ts';
import { isSystemPath } from '../../base/formats/folder.ts';
import { slotIndex, slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { isReleased } from '../../rows/records/claim.ts';
import {
  type HostBody,
  MAX_FOLDERS_LENGTH,
  MAX_REPORTED_LINKS,
  truncateRequirements,
} from '../../rows/records/host.ts';
import type { RecordBodies } from '../../rows/records/index.ts';
import type { RowEntry } from '../../rows/records/kind.ts';
import { bodyByOrigin, claimsOfOrigin, entriesOf } from '../../rows/records/table.ts';
import { writeRow } from '../../rows/records/write.ts';
import { strainForRecord } from './condition.ts';
import { boundedWall, ownStartNonce } from './duplicate-key.ts';
import { fullDataDisksForRecord, fullDiskForRecord } from './full-disk.ts';
import { proxyTurnForRecord } from './proxies.ts';
import { clockSetBackForRecord } from './set-back.ts';
import { markShutdownEnded } from './shutdown.ts';
import { steadyLoadForRecord } from './steady-load.ts';
import { hostBody, knownHosts } from './view.ts';

/**
 * Returns an incarnation above those of all earlier starts; otherwise old accusations would apply to this
 * start. If the host record is lost but other rows are left, the clock's seconds serve: incarnations never
 * rise faster than once a second.
 */
export function nextIncarnation({ table, self, meta, wall }: State): number {
  const held = bodyByOrigin(table, 'host', self, 'self');
  const counted = held?.incarnation ?? (meta.seq > 0 ? Math.floor(boundedWall(wall) / 1_000) : 0);
  return counted + 1;
}

/** Writes the certificate and the host record if they have changed. */
export function publishCertAndHost(state: State): void {
  const held = bodyByOrigin(state.table, 'member', state.self, 'chain');
  if (!sameValue(held?.chain, state.identity.chain)) {
    writeRow(state, 'member', state.self, 'chain', { chain: state.identity.chain });
  }
  publishHost(state);
}

export function publishHost(state: State): void {
  const held = bodyByOrigin(state.table, 'host', state.self, 'self');
  const body = describeHost(state, held);
  if (!sameValue(held, body)) writeRow(state, 'host', state.self, 'self', body);
}

export function publishFullDisks(state: State): void {
  const held = hostBody(state, state.self);
  const isSame =
    sameValue(fullDiskForRecord(state), held?.fullDisk) &&
    sameValue(fullDataDisksForRecord(state, held), held?.fullDataDisks);
  if (!isSame) publishHost(state);
}

export function publishClockSetBack(state: State): void {
  const held = hostBody(state, state.self)?.setBack;
  if (!sameValue(clockSetBackForRecord(state, held), held)) publishHost(state);
}

function describeHost(state: State, held: HostBody | undefined): HostBody {
  const { engine } = state.local;
  return {
    ...state.facts,
    ...state.membership.reports,
    incarnation: state.membership.incarnation,
    // Keep the last known facts while the engine is away: claims are compared with its start id.
    engineStart: engine?.startId ?? held?.engineStart ?? '',
    engineKind: engine?.kind ?? 'none',
    engineVersion: engine?.version ?? held?.engineVersion ?? '',
    os: engine?.os ?? held?.os ?? '',
    arch: engine?.arch ?? held?.arch ?? '',
    engineLabels: engine ? engine.labels : held?.engineLabels,
    memoryBytes: engine?.memoryBytes ?? held?.memoryBytes ?? 0,
    nanoCpus: engine?.nanoCpus ?? held?.nanoCpus ?? 0,
    // `left` lasts only as long as the agent process that began to leave. An agent that stopped halfway is a
    // member again after its restart, since nobody got an answer to `leave`.
    left: held?.left === true && held.nonce === ownStartNonce(state),
    withdrawn: held?.nonce === ownStartNonce(state) ? held.withdrawn : undefined,
    away: state.membership.isAway || undefined,
    shutdown: held?.nonce === ownStartNonce(state) ? held.shutdown : markShutdownEnded(state, held?.shutdown),
    nonce: ownStartNonce(state),
    twin: state.membership.twin.heard,
    starts: state.membership.twin.starts,
    meets: state.facts.meets,
    level: state.facts.level,
    publicAddress: state.facts.publicAddress,
    noCallBack: state.facts.noCallBack,
    lacks: lacksOf(state),
    emptyFolders: folderList([...state.local.requirements.empty]),
    readFolders: folderList(readFoldersOf(state, held?.readFolders)),
    shut: state.network.up?.blocked?.slice(0, 50).map((line) => line.slice(0, 300)),
    noOverlay: state.network.failure?.slice(0, 300),
    unlinked: state.gossip.unlinked.length > 0 ? state.gossip.unlinked : undefined,
    narrow: state.network.up?.narrow?.length
      ? state.network.up.narrow.slice(0, MAX_REPORTED_LINKS)
      : undefined,
    fullDisk: fullDiskForRecord(state),
    fullDataDisks: fullDataDisksForRecord(state, held),
    proxyFails: state.local.proxyFault !== null || undefined,
    proxyFault: state.local.proxyFault?.slice(0, 300),
    proxyImage:
      state.local.proxyImage === undefined ? held?.proxyImage : (state.local.proxyImage ?? undefined),
    readyProxyImage: state.local.readyProxyImage,
    proxyTurn: proxyTurnForRecord(state, held),
    refusedRequest: state.local.refusedRequest,
    locks: state.local.locks?.length === 0 ? undefined : (state.local.locks ?? held?.locks),
    failingDomains: ifAny(state.local.requests.failing.map(({ domain }) => domain)),
    domainAlarms: ifAny(state.local.requests.failing),
    excusedDomains: ifAny(state.local.requests.excused),
    differences: ifAny(state.local.requests.differences),
    pathReports: ifAny(state.local.requests.pathReports),
    missingVolumes: missingOf(state),
    images: state.local.imageReports?.length === 0 ? undefined : (state.local.imageReports ?? held?.images),
    strain: strainForRecord(state),
    load: steadyLoadForRecord(state),
    ipv6: state.network.up ? state.network.up.hasIpv6 : held?.ipv6,
    setBack: clockSetBackForRecord(state, held?.setBack),
  };
}

const ifAny = <T>(items: T[]): T[] | undefined => (items.length > 0 ? items : undefined);

const missingOf = ({ local: { missingVolumes: names } }: State): HostBody['missingVolumes'] =>
  names.length > 0 ? names.slice(0, 20).map((name) => name.slice(0, 300)) : undefined;

/**
 * Returns the requirements that this host lacks. Sorted, so that the record changes only with its content.
 */
function lacksOf({ local }: State): HostBody['lacks'] {
  const missing = [...local.requirements.known]
    .flatMap(([requirement, isHere]) => (isHere ? [] : requirement))
    .sort();
  return missing.length > 0 ? truncateRequirements(missing) : undefined;
}

const folderList = (paths: HostRequirement[]): HostRequirement[] | undefined =>
  ifAny(truncateRequirements(paths.sort(), MAX_FOLDERS_LENGTH));

/**
 * A path stays listed after its task has ended, and through a reboot, for as long as it has files. A global
 * service, whose slot has the host's id, does not count: it reads each host's own folder.
 */
function readFoldersOf(
  { local, services, self }: State,
  held: readonly HostRequirement[] = [],
): HostRequirement[] {
  const { known, empty } = local.requirements;
  if (known.size + held.length === 0) return [];
  const mounted = [...local.work.values()]
    .filter(({ slot }) => slotIndex(slot) !== self)
    .flatMap(({ slot }) => services.get(slotService(slot))?.requirements ?? [])
    .filter((one) => known.get(one) && one.startsWith('path:') && !isSystemPath(one.slice('path:'.length)));
  const isWanted = (one: HostRequirement): boolean =>
    [...services.values()].some(({ requirements }) => requirements.includes(one));
  const kept = held.filter((one) => known.get(one) ?? (services.size === 0 || isWanted(one)));
  return [...new Set([...kept, ...mounted])].filter((one) => !empty.has(one));
}

/**
 * True if released claims are at least half of this host's claims and more than `releasesKept`. Then a new
 * epoch is worth its rows (see gossip/collect.ts).
 */
export function hasManyReleasedClaims({ table, self, config, services }: State): boolean {
  // The next run of a scheduled job would write its claims again, so they are worth no epoch.
  const claims = claimsOfOrigin(table, self).filter(
    ({ row }) => !services.get(slotService(row.id))?.schedule,
  );
  const released = claims.filter(({ body }) => isReleased(body)).length;
  return released >= config.tunables.releasesKept && released * 2 >= claims.length;
}

/**
 * Takes a higher epoch and writes everything about this host again under it, since the epoch
 * voids the older rows (rule R5).
 */
export function republishInNewEpoch(state: State, epoch: number): void {
  state.meta.epoch = epoch;
  state.out.mustPersist = true;
  // Go above the incarnations used before the store was lost. Otherwise old accusations would still count.
  const { membership } = state;
  if (membership.twin.incarnation >= membership.incarnation)
    membership.incarnation = membership.twin.incarnation + 1;
  const host = describeHost(state, bodyByOrigin(state.table, 'host', state.self, 'self'));
  const chain = { chain: state.identity.chain };
  // Read all own rows first: the certificate of the new epoch voids them.
  const forgets = hasManyReleasedClaims(state);
  const claims = claimsOfOrigin(state.table, state.self).filter(({ body }) => !forgets || !isReleased(body));
  const lease = bodyByOrigin(state.table, 'lease', state.self, 'block');
  const [alerts, probes] = [ownRows(state, 'alert'), ownRows(state, 'probe')];
  writeRow(state, 'member', state.self, 'chain', chain);
  writeRow(state, 'host', state.self, 'self', host);
  if (lease) writeRow(state, 'lease', state.self, 'block', lease);
  for (const { row, body } of claims) writeRow(state, 'claim', row.id, row.group, body);
  for (const { row, body } of alerts) writeRow(state, 'alert', row.id, row.group, body);
  for (const { row, body } of probes) writeRow(state, 'probe', row.id, row.group, body);
}

/**
 * Returns this host's own rows about other hosts. Without its objections, a single accuser could fail a host
 * before they are written again.
 */
const ownRows = <K extends 'alert' | 'probe'>(state: State, kind: K): RowEntry<RecordBodies[K]>[] =>
  knownHosts(state)
    .flatMap((host) => entriesOf(state.table, kind, host))
    .filter(({ row }) => row.origin === state.self);
