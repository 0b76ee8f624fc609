/**
 * Asks for, grants and counts the leases of `failover: fenced`, which a majority of the hosts grants
 * (rule F8).
 */
import type { HostId } from '../../base/identity.ts';
import type { Message, VolumeLeaseGrant } from '../../base/message.ts';
import { emit, type State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { hostState, presentHosts } from '../../membership/verdict/view.ts';
import { volumeHome } from '../../model/volumes/home.ts';
import { standbyRow } from '../../model/volumes/standbys.ts';
import { isRemovedHost } from '../../rows/records/merge.ts';

/** Counted from the primary's request. A restart of another agent fits into this time. */
const LEASE_MS = 15_000;
/**
 * How long a granting host honours a lease, from the grant. The margin covers the primary's next review, its
 * engine, and clock drift.
 */
export const VOLUME_LEASE_GRANT_MS = LEASE_MS + 5_000;
const RENEW_MS = 3_000;
/** The successors are asked first. All hosts are asked once the lease is this old. */
const ASK_ALL_MS = 5_000;
/** The least time between two lease requests: a little less than that between two reviews. */
const ASK_PAUSE_MS = 900;
const NEVER = Number.NEGATIVE_INFINITY;

/**
 * Returns the hosts to which this host's volume may fail over automatically. Without any, its tasks need no
 * lease.
 */
export const autoFailoverHosts = (state: State, volume: string): HostId[] =>
  standbyRow(state, volume, state.self)?.plan?.fence?.heirs.filter(
    (host) => !isRemovedHost(state.table, host),
  ) ?? [];

type Answers = (host: HostId) => Millis;

const answersIn =
  (byVolume: Map<string, Map<HostId, Millis>>, volume: string): Answers =>
  (host) =>
    byVolume.get(volume)?.get(host) ?? NEVER;

/** Returns the time of the last request that more than half of the mesh has answered. */
function byMajority(state: State, answers: Answers): Millis {
  const times = presentHosts(state).map((host) => (host === state.self ? state.now : answers(host)));
  return times.sort((a, b) => (a < b ? 1 : -1))[times.length >> 1] ?? NEVER;
}

const leasedAt = (state: State, heirs: readonly HostId[], answers: Answers): Millis =>
  Math.max(byMajority(state, answers), Math.min(state.now, ...heirs.map(answers)));

const ageOfLease = (state: State, volume: string, heirs: readonly HostId[]): Millis =>
  state.now - leasedAt(state, heirs, answersIn(state.standbys.leases.owned, volume));

export const hasVolumeLease = (
  state: State,
  volume: string,
  heirs = autoFailoverHosts(state, volume),
): boolean => heirs.length === 0 || ageOfLease(state, volume, heirs) < LEASE_MS;

/**
 * True while running tasks may continue. A restarted agent assumes that all hosts, except failed ones,
 * renewed the lease at its start.
 */
export function mayRunUnderLease(state: State, volume: string): boolean {
  const { owned, since } = state.standbys.leases;
  const assumed: Answers = (host) =>
    owned.get(volume)?.get(host) ?? (hostState(state, host) === 'failed' ? NEVER : (since ?? NEVER));
  return state.now - leasedAt(state, autoFailoverHosts(state, volume), assumed) < LEASE_MS;
}

/**
 * True if a lease that this host has granted to another host than `asker` may still run. An earlier agent may
 * have granted one to any host.
 */
function hasGranted({ now, standbys: { leases } }: State, volume: string, asker: HostId): boolean {
  const last = leases.granted.get(volume);
  const at = (last?.to === asker ? last.formerAt : last?.at) ?? NEVER;
  return now - Math.max(at, leases.since ?? now) < VOLUME_LEASE_GRANT_MS;
}

/** True if neither this host nor a majority has granted another host a lease that may still run. */
export const haveOtherLeasesExpired = (state: State, volume: string): boolean =>
  !hasGranted(state, volume, state.self) &&
  state.now - byMajority(state, answersIn(state.standbys.leases.clear, volume)) < RENEW_MS;

/**
 * True if a majority has stored that this host is the home, and so grants the former primary no lease again.
 */
export function isHomeConfirmed(state: State, volume: string): boolean {
  const { owned, clear } = state.standbys.leases;
  const both: Answers = (host) => {
    const at = answersIn(owned, volume)(host);
    return answersIn(clear, volume)(host) === at ? at : NEVER;
  };
  return !hasGranted(state, volume, state.self) && state.now - byMajority(state, both) < RENEW_MS;
}

/**
 * Renews the leases on `owned` that are due, each with the hosts that it could fail over to. Asks all hosts
 * about `wanted`.
 */
export function askForVolumeLeases(
  state: State,
  owned: ReadonlyMap<string, HostId[]>,
  wanted: string[],
): void {
  const { leases } = state.standbys;
  const age = Math.max(0, ...[...owned].map(([volume, heirs]) => ageOfLease(state, volume, heirs)));
  if (state.now - leases.askedAt < ASK_PAUSE_MS || (age < RENEW_MS && wanted.length === 0)) return;
  leases.askedAt = state.now;
  const heirs = [...owned.values()].flat();
  const message: Message = {
    type: 'lease',
    token: Math.floor(state.now),
    volumes: [...owned.keys(), ...wanted],
  };
  for (const to of presentHosts(state)) {
    const isAsked = age >= ASK_ALL_MS || wanted.length > 0 || heirs.includes(to);
    if (isAsked && to !== state.self && hostState(state, to) !== 'failed')
      emit(state, { kind: 'send', to, message });
  }
}

export function grantVolumeLeases(
  state: State,
  from: HostId,
  { token, volumes }: Message & { type: 'lease' },
): void {
  const { granted } = state.standbys.leases;
  const owned = volumes.filter((volume) => volumeHome(state, volume) === from);
  // A host that cannot store would forget a failover at its next start.
  const clear = volumes.filter(
    (volume) => state.commands.readOnly === null && !hasGranted(state, volume, from),
  );
  for (const volume of owned) {
    const last = granted.get(volume);
    const formerAt = (last?.to === from ? last.formerAt : last?.at) ?? NEVER;
    granted.set(volume, { to: from, at: state.now, formerAt });
  }
  state.out.mustPersist ||= state.out.put.size > 0;
  emit(state, { kind: 'send', to: from, message: { type: 'granted', token, owned, clear } });
}

export function onVolumeLeaseGranted(state: State, from: HostId, granted: VolumeLeaseGrant): void {
  const { leases } = state.standbys;
  if (granted.token > leases.askedAt) return;
  const isOwnMatter = (volume: string): boolean =>
    standbyRow(state, volume, state.self) !== undefined || volumeHome(state, volume) === state.self;
  for (const kind of ['owned', 'clear'] as const)
    for (const volume of granted[kind].filter(isOwnMatter)) {
      const answers = leases[kind].get(volume) ?? new Map<HostId, Millis>();
      leases[kind].set(volume, answers.set(from, Math.max(granted.token, answers.get(from) ?? NEVER)));
    }
  // A task may wait for this lease.
  state.dirty.works ||= [...state.local.work.values()].some(({ phase }) => phase === 'clearing');
}
