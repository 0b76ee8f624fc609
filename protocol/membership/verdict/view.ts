/**
 * The membership as the rest of the core reads it: which hosts exist, their verdicts, labels and addresses.
 */

import type { HostState } from '../../base/contract/api.ts';
import { CONFIRMED_ATTR_PREFIX, HOST_SITE_LABEL } from '../../base/formats/labels.ts';
import type { HostId } from '../../base/identity.ts';
import type { HostLoad } from '../../base/load.ts';
import { ID_LIST_KIND, isInSortedList, updateSorted } from '../../base/sorted-list.ts';
import type { State } from '../../base/state.ts';
import type { HostBody } from '../../rows/records/host.ts';
import { isLabelGroup, labelGroup, labelKeyOfGroup } from '../../rows/records/label.ts';
import { isRemovedHost } from '../../rows/records/merge.ts';
import type { Availability } from '../../rows/records/node.ts';
import { entriesOf, latestEntry } from '../../rows/records/table.ts';
import { createRings } from './rings.ts';
import { createPeer, type MembershipView, type PeerState } from './state.ts';

/**
 * Returns all hosts that have a host record and were not removed by an operator, this host included. Sorted,
 * so that all hosts compute the same.
 */
export function knownHosts({ table, membership }: State): readonly HostId[] {
  if (table.unlisted.size === 0) return table.knownHosts;
  const hosts = [...table.unlisted].sort();
  table.unlisted = new Set();
  const exists = (host: HostId): boolean => table.hosts.has(host) && !isRemovedHost(table, host);
  table.knownHosts = updateSorted(ID_LIST_KIND, table.knownHosts, hosts, (host) =>
    exists(host) ? host : undefined,
  );
  for (const host of hosts) noteHostChanged({ membership }, host);
  return table.knownHosts;
}

export const isKnownHost = (state: State, host: HostId): boolean => isInSortedList(knownHosts(state), host);

/** Marks the view as outdated, since the verdict on `host`, its address or its keys have changed. */
export function noteHostChanged({ membership }: Pick<State, 'membership'>, host: HostId): void {
  membership.changed.add(host);
  membership.isViewOld = true;
}

export const hostBody = ({ table }: State, host: HostId): HostBody | undefined => table.hosts.get(host)?.body;

export function peerOf(state: State, host: HostId): PeerState {
  const known = state.membership.peers.get(host);
  if (known) return known;
  const created = createPeer(state.now);
  state.membership.peers.set(host, created);
  return created;
}

/** Returns the state of a host that this host has just heard, missed or probed, and marks it as near. */
export function touchDirectPeer(state: State, host: HostId): PeerState {
  state.membership.near.add(host);
  return peerOf(state, host);
}

/**
 * Returns the hosts that this host has lately heard, missed or probed itself. Their number does not grow with
 * the mesh.
 */
export function directPeers({ membership: { near, peers } }: State): [HostId, PeerState][] {
  const found: [HostId, PeerState][] = [];
  for (const host of near) {
    const peer = peers.get(host);
    if (peer) found.push([host, peer]);
  }
  return found;
}

/** Returns this host's own load, or the last one heard from another host. */
export const loadOf = ({ self, membership }: State, host: HostId): HostLoad | undefined =>
  host === self ? membership.load : membership.peers.get(host)?.load?.load;

export const hostState = (state: State, host: HostId): HostState =>
  host === state.self ? 'alive' : (state.membership.peers.get(host)?.state ?? 'unknown');

/**
 * True if no other member is left. Checks the origins of all rows: a repaired store may have lost the host
 * records but still hold other rows of these hosts.
 */
export const isOnlyMember = (state: State): boolean =>
  [...state.table.byOrigin.keys()].every(
    (host) => host === state.self || hostState(state, host) === 'left' || isRemovedHost(state.table, host),
  );

/** Number of views whose changes are remembered. A reader that has missed more goes through all hosts. */
const VIEWS_KEPT = 128;

/**
 * Returns the computed lists. The object stays the same until hosts, records, verdicts, addresses or keys
 * change. Code that changes a verdict, address or key calls `noteHostChanged`.
 */
export function membershipView(state: State): MembershipView {
  const { membership } = state;
  const before = membership.view;
  const known = knownHosts(state);
  if (!membership.isViewOld) return before;
  const changed = [...membership.changed].sort();
  const listOf = (list: readonly HostId[], isIn: (seen: HostState) => boolean): readonly HostId[] =>
    updateSorted(ID_LIST_KIND, list, changed, (host) =>
      isInSortedList(known, host) && isIn(hostState(state, host)) ? host : undefined,
    );
  const members = listOf(before.members, (seen) => seen !== 'left' && seen !== 'failed');
  const notAlive = listOf(before.notAlive, (seen) => seen !== 'alive');
  // The rings skip non-members, which is slow once most hosts are non-members.
  const inRings = members.length * 2 < known.length ? members : known;
  membership.view = {
    serial: before.serial + 1,
    changes: [...before.changes.slice(1 - VIEWS_KEPT), changed],
    known,
    members,
    live: listOf(before.live, (seen) => seen === 'alive' || seen === 'suspect'),
    notAlive,
    withImageReports: updateSorted(ID_LIST_KIND, before.withImageReports, changed, (host) =>
      hostBody(state, host)?.images?.length ? host : undefined,
    ),
    rings: inRings === before.rings.hosts ? before.rings : createRings(inRings, before.rings),
    withoutVote: new Set(
      notAlive.filter((host) => ['stalled', 'agent-down'].includes(hostState(state, host))),
    ),
    sites: revisedSites(state, before.sites, changed),
    observers: members === before.members ? before.observers : new Map(),
    extendedObservers: new Map(),
    labels: new Map(),
    availabilities: new Map(),
  };
  membership.changed = new Set();
  membership.isViewOld = false;
  return membership.view;
}

function revisedSites(
  state: State,
  before: MembershipView['sites'],
  changed: readonly HostId[],
): MembershipView['sites'] {
  const moved = changed.filter((host) => readSite(state, host) !== (before.get(host) ?? ''));
  if (moved.length === 0) return before;
  const hosts = [...before.keys(), ...moved].sort();
  const sites = hosts.map((host) => [host, readSite(state, host)] as const);
  return new Map(sites.filter(([, site]) => site !== ''));
}

function readSite(state: State, host: HostId): string {
  const body = hostBody(state, host);
  // A host that is leaving keeps its own site, since it must still reach the others.
  if (!body || (body.left && host !== state.self) || isRemovedHost(state.table, host)) return '';
  const set = latestEntry(state.table, 'node', host, labelGroup(HOST_SITE_LABEL));
  return (set ? set.body.value : body.labels[HOST_SITE_LABEL]) ?? '';
}

/**
 * Returns the hosts that may have changed since an earlier view, removed hosts included. Without an earlier
 * view, returns all hosts.
 */
export function hostsChangedSince(view: MembershipView, earlier: MembershipView | null): readonly HostId[] {
  const steps = view.serial - (earlier?.serial ?? Number.NEGATIVE_INFINITY);
  if (steps > view.changes.length) return [...new Set([...view.known, ...(earlier?.known ?? [])])];
  return view.changes.slice(view.changes.length - steps).flat();
}

/** The hosts that have not left. A host that is down counts, since it may return. */
export const presentHosts = (state: State): HostId[] =>
  knownHosts(state).filter((host) => hostState(state, host) !== 'left');

export const sortedNames = (state: State, hosts: readonly HostId[]): string[] =>
  hosts.map((host) => hostName(state, host)).sort();

/** Returns the hosts in the observer rings: those that have neither left nor failed. */
export const ringMembers = (state: State): readonly HostId[] => membershipView(state).members;

/**
 * True if no host is `unknown`. All other hosts are unknown to a host that starts, and a new host is unknown
 * to all.
 */
export const isEverybodyHeard = (state: State): boolean =>
  membershipView(state).notAlive.every((host) => hostState(state, host) !== 'unknown');

/** Returns the hosts that are alive or suspect, which can bid. */
export const liveHosts = (state: State): readonly HostId[] => membershipView(state).live;

export function availabilityOf(state: State, host: HostId): Availability {
  const { availabilities } = membershipView(state);
  const known = availabilities.get(host);
  if (known !== undefined) return known;
  const value = latestEntry(state.table, 'node', host, 'availability')?.body.value;
  const found = value === 'drain' || value === 'pause' ? value : 'active';
  availabilities.set(host, found);
  return found;
}

export const isDrained = (state: State, host: HostId): boolean => availabilityOf(state, host) === 'drain';

/** Returns the labels from the host's settings, overridden by those that operators set. */
export function labelsOf(state: State, host: HostId): Record<string, string> {
  const { labels } = membershipView(state);
  const known = labels.get(host);
  if (known) return known;
  const found = readLabels(state, host);
  labels.set(host, found);
  return found;
}

function readLabels(state: State, host: HostId): Record<string, string> {
  const labels = Object.entries({ ...hostBody(state, host)?.labels, ...operatorLabels(state, host) }).filter(
    (label): label is [string, string] => label[1] !== null && !label[0].startsWith(CONFIRMED_ATTR_PREFIX),
  );
  // Sort the labels, so that their order does not depend on the order in which rows arrived.
  return Object.fromEntries(labels.sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** Returns the labels that operators have set, and null for those that they have removed. */
export function operatorLabels({ table }: State, host: HostId): Record<string, string | null> {
  const groups = new Set(entriesOf(table, 'node', host).map(({ row }) => row.group));
  const labels = [...groups]
    .filter(isLabelGroup)
    .sort()
    .map(
      (group) =>
        [labelKeyOfGroup(group), latestEntry(table, 'node', host, group)?.body.value ?? null] as const,
    );
  return Object.fromEntries(labels);
}

/**
 * Returns the host as the argument of a command: its name, or its id if the name could mean another host or a
 * flag.
 */
export function hostArgument(state: State, host: HostId): string {
  const name = hostName(state, host);
  const isAmbiguous =
    !/^\w/.test(name) ||
    knownHosts(state).some((one) => one !== host && [one, hostName(state, one)].includes(name));
  return isAmbiguous ? host : name;
}

/**
 * Returns the host's name, or the start of its id. The record of a removed host is gone,
 * so its last known name serves, or the one in the row of its removal.
 */
export function hostName(state: State, host: HostId): string {
  const remembered = host === state.self ? state.facts : state.membership.peers.get(host)?.lastStart;
  return (hostBody(state, host) ?? remembered)?.name ?? removedName(state, host) ?? host.slice(0, 12);
}

/** Earlier versions wrote `removed` in place of the name. */
function removedName({ table }: State, host: HostId): string | undefined {
  const name = latestEntry(table, 'node', host, 'removed')?.body.value;
  return name === 'removed' ? undefined : name;
}

/**
 * Returns the address at which the host was last heard, or else the one in its record. A host of another site
 * may be heard at its router, so only its record counts. To connect to a host, use `dialAddressOf`.
 */
export function hostAddressOf(state: State, host: HostId): { address: string; port: number } | undefined {
  const heardFrom = state.membership.peers.get(host)?.heardFrom;
  if (!heardFrom) return recordedAddress(state, host);
  const { sites } = membershipView(state);
  return sites.get(host) === sites.get(state.self) ? heardFrom : recordedAddress(state, host);
}

/**
 * Returns the address to show in lists, which is the same on every host. A failed host shows the address in
 * its record, since only some hosts may have heard it elsewhere. So does a host whose agent is down and whose
 * last heartbeat came from another start than its record: the sender may have been a copy of the machine.
 */
export function displayedAddress(state: State, host: HostId): { address: string; port: number } | undefined {
  const standing = hostState(state, host);
  const isRecorded = standing === 'failed' || (standing === 'agent-down' && !isOfRecordedStart(state, host));
  return isRecorded ? recordedAddress(state, host) : hostAddressOf(state, host);
}

/** True if the last heartbeat came from the same start of the agent as the record. */
const isOfRecordedStart = (state: State, host: HostId): boolean =>
  state.membership.peers.get(host)?.heardIncarnation === hostBody(state, host)?.incarnation;

function recordedAddress(state: State, host: HostId): { address: string; port: number } | undefined {
  const body = hostBody(state, host);
  return body && { address: body.address, port: body.port };
}
