/**
 * The own knowledge of this host about each other host. Verdicts follow from this and from the accusations of
 * all observers.
 */

import type { HostState } from '../../base/contract/api.ts';
import type { PeerEndpoint } from '../../base/effect.ts';
import type { HostId } from '../../base/identity.ts';
import type { HostLoad } from '../../base/load.ts';
import type { Millis } from '../../base/time.ts';
import type { HostBody } from '../../rows/records/host.ts';
import type { Availability } from '../../rows/records/node.ts';
import type { HeartbeatFeedFromCore, HeartbeatPeer } from '../heartbeat/types.ts';
import { createDuplicateKeyState, type DuplicateKeyState } from './duplicate-key.ts';
import type { TcpProbeSubject } from './probe.ts';
import { createRings, type Rings } from './rings.ts';

/** Value of `opensAt` after the grace. The slots then stay open, whichever hosts fail later. */
export const GRACE_OVER = Number.NEGATIVE_INFINITY;

export interface PeerState {
  state: HostState;
  stateSince: Millis;
  /**
   * when the last authentic datagram or pong was sent, by this host's clock; null: none since this agent's
   * start
   */
  heardAt: Millis | null;
  /** time added to `heardAt` because this host's own main loop stood still */
  ownStallMs: Millis;
  /** source of the last datagram, if it differs from the address in the host's record */
  heardFrom: { address: string; port: number } | null;
  /** the address of its record, once a datagram has come from there */
  provenAddress: string | null;
  /** how long heartbeats have been missing, by the heartbeat machine; 0 when heard */
  silentMs: Millis;
  mainAgeMs: Millis;
  /**
   * what the host's wall clock showed when this host's monotonic clock began, Unix ms; null: not heard. The
   * own wall clock would not do: it may be set at any time.
   */
  clockOriginMs: Millis | null;
  rttMs: number | null;
  load: { load: HostLoad; at: Millis } | null;
  hostProbe: HostProbe | null;
  /** when the host last got a ping because it was heard but not connected, or connected but not heard */
  pingedAt: Millis;
  /** start of the silence by the longest one that accusers report (own clock); null: not accused */
  accusedSince: Millis | null;
  /** when this host first saw the present accusation */
  accusedAt: Millis | null;
  /**
   * incarnation in the host's own heartbeats and pongs; above that of its record while a new record is on its
   * way
   */
  heardIncarnation: number;
  /** incarnation at which the host was judged failed; kept until it refutes or is heard */
  failedIncarnation: number | null;
  /** when its last failure ended here, and when its record last came with a higher incarnation (rule V39) */
  returnedAt: Millis;
  renewedAt: Millis;
  /** the incarnation in its record when it was last judged */
  judgedIncarnation: number | undefined;
  /** when other hosts may take the slots of this failed host; infinite for all others */
  opensAt: Millis;
  /**
   * the table's `hostChanges` when the verdict last changed, and the number of changes since without new rows
   */
  changedAtHostChanges: number;
  verdictChanges: number;
  /**
   * boot and engine start in the host's last record, and when this host first saw them: claims of an older
   * boot get time to be resumed (rule C4)
   */
  lastStart: Pick<HostBody, 'name' | 'boot' | 'engineStart'> | null;
  lastStartAt: Millis;
  /** the present start of its agent, and when its record arrived (rule V18) */
  agentStart: { nonce: string | undefined; at: Millis };
  endpoints: Map<string, EndpointProbe>;
}

/** A probe of a silent host under way: TCP connects and a ping. */
export interface HostProbe {
  startedAt: Millis;
  refusals: number;
  /** true if the host's kernel answered the last connect */
  isAnswered: boolean;
  nextProbeAt: Millis;
  probing: boolean;
  pauseMs: Millis;
}

export interface EndpointProbe {
  misses: number;
  deadSince: Millis | null;
  /** the container's own address has answered this host during the present outage */
  hasAnswered?: true;
  /** an observer reports that it still reaches that address (rule V21) */
  isReached?: boolean;
}

/** Lists that are read constantly and change seldom. */
export interface MembershipView {
  /** counts the views of this core */
  readonly serial: number;
  /** hosts that have changed with each of the latest views, the newest last (see `hostsChangedSince`) */
  readonly changes: readonly (readonly HostId[])[];
  readonly known: readonly HostId[];
  /** hosts in the observer rings */
  readonly members: readonly HostId[];
  readonly live: readonly HostId[];
  /** hosts with any other verdict than `alive`; usually few */
  readonly notAlive: readonly HostId[];
  /** hosts whose records report on images; usually none (rule N30) */
  readonly withImageReports: readonly HostId[];
  readonly rings: Rings;
  /** members whose agent is down or stalled, or whose store is read-only: they cannot accuse or object */
  readonly withoutVote: ReadonlySet<HostId>;
  /** the sites of the hosts that have one and have not left; the same object until one changes */
  readonly sites: ReadonlyMap<HostId, string>;
  /** by host, computed when first asked for */
  readonly observers: Map<HostId, readonly HostId[]>;
  /** like `observers`, plus additional ones for hosts of whose usual observers at most one has a vote */
  readonly extendedObservers: Map<HostId, readonly HostId[]>;
  readonly labels: Map<HostId, Record<string, string>>;
  readonly availabilities: Map<HostId, Availability>;
}

interface Published {
  /** the view and the table's `hostChanges` from which links and peers were computed */
  view: MembershipView;
  hostChanges: number;
  ring: readonly PeerEndpoint[];
  known: readonly PeerEndpoint[];
  peers: readonly HeartbeatPeer[];
  /** hosts among `peers` that get datagrams or are watched */
  active: readonly HostId[];
  feed: HeartbeatFeedFromCore | null;
}

const NO_VIEW: MembershipView = {
  serial: 0,
  changes: [],
  known: [],
  members: [],
  live: [],
  notAlive: [],
  withImageReports: [],
  rings: createRings([]),
  withoutVote: new Set(),
  sites: new Map(),
  observers: new Map(),
  extendedObservers: new Map(),
  labels: new Map(),
  availabilities: new Map(),
};

/** Memory of the search for hosts that have moved (see discovery.ts). */
interface DiscoveryState {
  announcedAt: Millis;
  /** true if another member was heard by multicast: the hosts would find each other after a move */
  heardAny: boolean;
  /** hosts that have announced themselves since this host's last turn to do so */
  heardSinceTurn: Set<HostId>;
  isWarned: boolean;
}

export interface MembershipState {
  twin: DuplicateKeyState;
  /** what only this host can see, for its record (rule V36) */
  reports: Pick<HostBody, 'faults' | 'disputes' | 'unreached' | 'changedPaths'>;
  /**
   * since when the heartbeats of live hosts have been missing, and since when the overlay network has not
   * reached them
   */
  silentSince: Map<HostId, Millis>;
  lostSince: Map<HostId, Millis>;
  discovery: DiscoveryState;
  /**
   * lists that follow from the hosts and their verdicts, and whether they must be computed again (see
   * view.ts)
   */
  view: MembershipView;
  isViewOld: boolean;
  /** hosts whose records, verdicts, addresses or keys have changed since that view */
  changed: Set<HostId>;
  /** the table's `hostChanges` when hosts were last judged; null: never */
  judgedAt: number | null;
  /** true if no verdict can change without new rows (see doubtful.ts) */
  isCertain: boolean;
  /** hosts whose verdicts were not certain when that was last looked at */
  doubted: readonly HostId[];
  startedAt: Millis;
  incarnation: number;
  /** true once this agent has announced that it is about to end */
  isAway: boolean;
  /** true once this host's agent was told to leave because operators removed the host */
  isDismissed: boolean;
  lastRefutedAt: Millis;
  /** since when this host itself is accused; null: it is not */
  accusedAt: Millis | null;
  peers: Map<HostId, PeerState>;
  /** hosts that this one has lately heard itself, or misses or probes. The rest is known only from rows. */
  near: Set<HostId>;
  /** the latest `lastStartAt` of all peers */
  lastStartAt: Millis;
  /** probes under way, and what each is about */
  probes: Map<number, TcpProbeSubject>;
  nextProbe: number;
  nextEndpointRoundAt: Millis;
  /** hosts whose agents have lost their engine, and when this host first saw that */
  engineGone: Map<HostId, Millis>;
  /** this host's own endpoints, while its engine is gone */
  ownEndpoints: Map<string, EndpointProbe>;
  /**
   * when the next grace ends. A timer fires then, so that all hosts act at the same moment and not at their
   * next ticks.
   */
  nextOpenAt: Millis;
  /** what was last handed to the shell, so that only changes are sent */
  published: Published;
  load: HostLoad;
  /** the own load that other hosts have heard; it is up to a heartbeat older */
  sentLoad: HostLoad | null;
}

export const createMembership = (): MembershipState => ({
  twin: createDuplicateKeyState(),
  reports: { faults: undefined, disputes: undefined, unreached: undefined, changedPaths: undefined },
  silentSince: new Map(),
  lostSince: new Map(),
  discovery: {
    announcedAt: Number.NEGATIVE_INFINITY,
    heardAny: false,
    heardSinceTurn: new Set(),
    isWarned: false,
  },
  startedAt: 0,
  incarnation: 0,
  isAway: false,
  isDismissed: false,
  lastRefutedAt: Number.NEGATIVE_INFINITY,
  accusedAt: null,
  peers: new Map(),
  near: new Set(),
  lastStartAt: Number.NEGATIVE_INFINITY,
  view: NO_VIEW,
  isViewOld: true,
  changed: new Set(),
  judgedAt: null,
  isCertain: false,
  doubted: [],
  probes: new Map(),
  nextProbe: 1,
  nextEndpointRoundAt: 0,
  engineGone: new Map(),
  ownEndpoints: new Map(),
  nextOpenAt: Number.POSITIVE_INFINITY,
  published: { view: NO_VIEW, hostChanges: 0, ring: [], known: [], peers: [], active: [], feed: null },
  load: { cpuMille: 0, memoryMille: 0, containers: 0 },
  sentLoad: null,
});

export const createPeer = (now: Millis): PeerState => ({
  state: 'unknown',
  stateSince: now,
  heardAt: null,
  ownStallMs: 0,
  heardFrom: null,
  provenAddress: null,
  silentMs: 0,
  mainAgeMs: 0,
  clockOriginMs: null,
  rttMs: null,
  load: null,
  hostProbe: null,
  pingedAt: Number.NEGATIVE_INFINITY,
  accusedSince: null,
  accusedAt: null,
  heardIncarnation: 0,
  failedIncarnation: null,
  returnedAt: Number.NEGATIVE_INFINITY,
  renewedAt: Number.NEGATIVE_INFINITY,
  judgedIncarnation: undefined,
  opensAt: Number.POSITIVE_INFINITY,
  changedAtHostChanges: 0,
  verdictChanges: 0,
  lastStart: null,
  lastStartAt: now,
  agentStart: { nonce: undefined, at: now },
  endpoints: new Map(),
});
