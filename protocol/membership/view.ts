/** The membership as the rest of the core reads it: which hosts exist, their verdicts, labels and addresses. */

import type { HostState } from '../contract/api.ts';
import type { HostId } from '../identity.ts';
import type { Load } from '../load.ts';
import type { HostBody } from '../records/host.ts';
import { isLabelGroup, labelKey } from '../records/label.ts';
import { isRemovedHost } from '../records/merge.ts';
import type { Availability } from '../records/node.ts';
import { idsOf, latest } from '../records/table.ts';
import type { State } from '../state.ts';
import { createPeer, type PeerState, type View } from './state.ts';

/**
 * Returns all hosts that have a host record and were not removed by an operator, this host included. Sorted, so
 * that all hosts compute the same.
 */
export function knownHosts({ table }: State): readonly HostId[] {
  table.knownHosts ??= idsOf(table, 'host')
    .filter((host) => !isRemovedHost(table, host))
    .sort();
  return table.knownHosts;
}

export const hostBody = ({ table }: State, host: HostId): HostBody | undefined => table.hosts.get(host)?.body;

export function peerOf(state: State, host: HostId): PeerState {
  const known = state.membership.peers.get(host);
  if (known) return known;
  const created = createPeer(state.now);
  state.membership.peers.set(host, created);
  return created;
}

/** Returns this host's own load, or the last one heard from another host. */
export const loadOf = ({ self, membership }: State, host: HostId): Load | undefined =>
  host === self ? membership.load : membership.peers.get(host)?.load?.load;

export const hostState = (state: State, host: HostId): HostState =>
  host === state.self ? 'alive' : (state.membership.peers.get(host)?.state ?? 'unknown');

/**
 * True if no other member is left. Checks the origins of all rows: a repaired store may have lost the host records but
 * still hold other rows of these hosts.
 */
export const isOnlyMember = (state: State): boolean =>
  [...state.table.byOrigin.keys()].every(
    (host) => host === state.self || hostState(state, host) === 'left' || isRemovedHost(state.table, host),
  );

/**
 * Returns the computed lists. The object stays the same as long as hosts, records, verdicts, addresses and keys do;
 * code that changes one of the last three sets `isViewOld`.
 */
export function viewOf(state: State): View {
  const { membership } = state;
  const before = membership.view;
  const known = knownHosts(state);
  if (before.known === known && !membership.isViewOld) return before;
  const standing = (host: HostId): HostState => hostState(state, host);
  const members = known.filter((host) => standing(host) !== 'left' && standing(host) !== 'failed');
  const live = known.filter((host) => standing(host) === 'alive' || standing(host) === 'suspect');
  // Rings take long to compute, and most changes leave them as they are.
  const observers = isSame(members, before.members) ? before.observers : new Map<HostId, HostId[]>();
  const withoutVote = new Set(members.filter((host) => ['stalled', 'agent-down'].includes(standing(host))));
  const perView = { extendedObservers: new Map(), labels: new Map(), availabilities: new Map() };
  membership.view = { known, members, live, withoutVote, observers, ...perView };
  membership.isViewOld = false;
  return membership.view;
}

const isSame = (a: readonly HostId[], b: readonly HostId[]): boolean =>
  a.length === b.length && a.every((host, at) => host === b[at]);

/** Returns the hosts in the observer rings: those that have neither left nor failed. */
export const ringMembers = (state: State): readonly HostId[] => viewOf(state).members;

/** True if no host is `unknown`. All others are unknown to a host that starts, and a new host is unknown to all. */
export const isEverybodyHeard = (state: State): boolean =>
  viewOf(state).known.every((host) => hostState(state, host) !== 'unknown');

/** Returns the hosts that are alive or suspect, which can bid. */
export const liveHosts = (state: State): readonly HostId[] => viewOf(state).live;

export function availabilityOf(state: State, host: HostId): Availability {
  const { availabilities } = viewOf(state);
  const known = availabilities.get(host);
  if (known !== undefined) return known;
  const value = latest(state.table, 'node', host, 'availability')?.body.value;
  const found = value === 'drain' || value === 'pause' ? value : 'active';
  availabilities.set(host, found);
  return found;
}

export const isDrained = (state: State, host: HostId): boolean => availabilityOf(state, host) === 'drain';

/** Returns the labels from the host's settings, overridden by those that operators set. */
export function labelsOf(state: State, host: HostId): Record<string, string> {
  const { labels } = viewOf(state);
  const known = labels.get(host);
  if (known) return known;
  const found = readLabels(state, host);
  labels.set(host, found);
  return found;
}

function readLabels(state: State, host: HostId): Record<string, string> {
  const labels: Record<string, string> = { ...hostBody(state, host)?.labels };
  for (const entry of state.table.kinds.get('node')?.get(host)?.values() ?? []) {
    if (!isLabelGroup(entry.row.group)) continue;
    const value = latest(state.table, 'node', host, entry.row.group)?.body.value;
    const name = labelKey(entry.row.group);
    if (value === undefined) delete labels[name];
    else labels[name] = value;
  }
  // Sort the labels, so that their order does not depend on the order in which rows arrived.
  return Object.fromEntries(Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1)));
}

/**
 * Returns the host's name, or the start of its id. The record of a host that was just removed is gone,
 * so its last known name serves.
 */
export function hostName(state: State, host: HostId): string {
  const remembered = host === state.self ? state.facts : state.membership.peers.get(host)?.lastStart;
  return (hostBody(state, host) ?? remembered)?.name ?? host.slice(0, 12);
}

/** Returns the address at which the host was last heard, or else the one in its record. */
export function addressOf(state: State, host: HostId): { address: string; port: number } | undefined {
  return state.membership.peers.get(host)?.heardFrom ?? recordedAddress(state, host);
}

/**
 * Returns the address to show in lists, which is the same on every host. For a failed host that is the recorded one,
 * since only some hosts may have heard it elsewhere. The same holds if its agent is down and was last heard in another
 * start than the recorded one: that may have been a copy of the machine.
 */
export function listedAddress(state: State, host: HostId): { address: string; port: number } | undefined {
  const standing = hostState(state, host);
  const isRecorded = standing === 'failed' || (standing === 'agent-down' && !isOfRecordedStart(state, host));
  return isRecorded ? recordedAddress(state, host) : addressOf(state, host);
}

/** True if the last heartbeat came from the same start of the agent as the record. */
const isOfRecordedStart = (state: State, host: HostId): boolean =>
  state.membership.peers.get(host)?.heardIncarnation === hostBody(state, host)?.incarnation;

function recordedAddress(state: State, host: HostId): { address: string; port: number } | undefined {
  const body = hostBody(state, host);
  return body && { address: body.address, port: body.port };
}
