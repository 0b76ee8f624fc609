/**
 * All tunables of the protocol, with units in their names and a reason for each default. The shell and the
 * simulator may override them.
 */
import type { OverlayConfig } from '../network/overlay/state.ts';

export const DEFAULT_TUNABLES = {
  /**
   * one heartbeat per second and observer: a single one may be lost, so it takes two missed ones to notice a
   * silence
   */
  heartbeatMs: 1_000,
  /** lower limit of the learnt silence threshold: two missed heartbeats and some jitter */
  silenceFloorMs: 2_200,
  /** upper limit of the learnt silence threshold, however bad the link was before */
  silenceCeilingMs: 5_000,
  /** timeout of the TCP connect to a silent host */
  confirmMs: 1_000,
  /** after this silence one accusation is enough, and an isolated host may accuse (rules V1, V2) */
  loneVerdictMs: 6_000,
  /** observers per host: min(this, n - 1) */
  observers: 4,
  /** the slots of a failed host open after this grace, so that a refutation can arrive */
  graceMs: 1_000,
  /** grace if more than half of the mesh fails within `massWindowMs`: a partition is likelier (rule C8) */
  massGraceMs: 5_000,
  massWindowMs: 10_000,
  /** an agent that is down keeps its claims this long if their endpoints cannot be probed (rule V3) */
  agentDownAfterMs: 60_000,
  /**
   * endpoints of a host whose agent is down: pause between probes, misses until dead, and time until the slot
   * opens
   */
  endpointProbeMs: 1_000,
  endpointMisses: 2,
  endpointOpenAfterMs: 5_000,
  /** the first change is flooded at once, and later ones in batches at this interval (rule R10) */
  batchMs: 50,
  /** while a host starts many tasks of a service, it writes their claims once in this time (rule C45) */
  gatherMs: 1_000,
  /** limit of bytes of rows in one flooded message */
  batchBytes: 192 * 1024,
  /**
   * digests must differ this long before a repair starts; after a repair that found something,
   * the next one waits this long
   */
  repairAfterMs: 1_500,
  /** pause between two repairs with the same neighbour if the first found nothing */
  repairPauseMs: 3_000,
  /** pause between two collections of tombstones */
  collectEveryMs: 60_000,
  /**
   * a host with no more released claims than this starts no new epoch, since rewriting all its rows would
   * cost more
   */
  releasesKept: 50,
  /** operators' rows stamped further ahead than this are set aside (rule R13) */
  maxClockSkewMs: 60_000,
  /** commands wait at most this long, for neighbours heard within `confirmHeardMs` (rule R9) */
  ackWaitMs: 500,
  confirmHeardMs: 2_000,
  /** limits of the delay between bid and start (rule C6) */
  bidDelayFloorMs: 20,
  bidDelayCeilingMs: 2_000,
  /** the bid delay until enough floods were measured */
  bidDelayFirstMs: 200,
  /** a bid delay whose timer fires this late is repeated once, since better bids may still be unread */
  bidDelayLateMs: 100,
  /**
   * longest wait without progress for a slow host: for its confirmation of a bid, or for its own bid
   * (rules C14, C15)
   */
  slowHostMs: 8_000,
  /**
   * after this time without progress, a bid that has not started no longer keeps other hosts from the slot
   * (rule C14)
   */
  bidExpiryMs: 30_000,
  /**
   * pause between the lease of a block and its use: a few rounds of gossip, in which other hosts may object
   */
  leaseSettleMs: 500,
  /** time for a mesh without a setting to turn encryption on, before a missing handshake is a problem */
  handshakeGraceMs: 20_000,
  /** time that a container has to become healthy, beyond that of its own health check */
  startDeadlineMs: 120_000,
  /** pause before a restart: the first one, doubled up to the limit */
  restartFirstMs: 500,
  restartCeilingMs: 60_000,
  /** a container that has run this long starts again with the first pause */
  steadyMs: 10_000,
  /**
   * the first new task of an update is watched this long: a JVM or a Python program with a bad setting ends
   * within it (rule C28)
   */
  firstTaskMs: 10_000,
  /** each later task of an update is watched this long, as in Swarm */
  laterTaskMs: 5_000,
  /**
   * after this many failures within the window, a host leaves the service to other hosts for the rest of the
   * window
   */
  quarantineFailures: 5,
  quarantineWindowMs: 300_000,
  /**
   * failures count against a release for this long after its deploy, so that a quiet site gets some requests
   * (rule C59)
   */
  trialMs: 600_000,
  /**
   * the CPU use of a container younger than this adds no replica, since programs are busy when they start
   * (rule U20)
   */
  autoscaleWarmUpMs: 300_000,
  /**
   * a replica is removed once the others could have done its work for this long: visitors often come in waves
   */
  autoscaleCalmMs: 600_000,
  /** a disk this full counts against its host in bids, and more the fuller it is */
  diskTightMille: 800,
  /** a host takes nothing new if its disk is this full and has less than `diskSpareBytes` left */
  diskFullMille: 950,
  /** five per cent of a large disk is enough free space */
  diskSpareBytes: 5 * 1024 ** 3,
  /** time between stop signal and kill if the service sets none (Docker's own default) */
  stopGraceMs: 10_000,
  /**
   * time between removal from DNS and the stop signal: a lost flood takes one repair (1.5 s), then cached
   * answers expire (1 s)
   */
  drainMs: 2_500,
  /** time that a returning host has to resume the tasks of its earlier boot (rule C4) */
  adoptMs: 10_000,
  /** a host that reaches nobody waits this long before it resumes its own tasks (rule C3) */
  resumeAloneMs: 2_000,
  /**
   * rebalancing moves tasks to a host this long after it joined or returned, and only if no host was lost or
   * started meanwhile (rule C42)
   */
  rebalanceAfterMs: 20_000,
  /**
   * a host that has joined or returned gets tasks for this long, and as long again after each move, since
   * labels, images or the end of an update may come late
   */
  rebalanceForMs: 600_000,
  /**
   * a failed host must be back for this long before replicas return to its site, since power and lines often
   * fail again
   */
  siteReturnMs: 300_000,
  /**
   * a task that moves is healthy on its new host for this long before the old container ends; Docker watches
   * updates as long
   */
  movedTaskMs: 5_000,
  /**
   * a host checks this often whether it has the files and devices that services need, since devices get
   * plugged in
   */
  lookAgainMs: 10_000,
  /** interval of the core's clock tick, and the interval while the agent is idle (rule K4) */
  tickMs: 200,
  restTickMs: 1_000,
  /** limits of untrusted input: a row's body, and a message */
  maxBodyBytes: 64 * 1024,
  maxMessageBytes: 1024 * 1024,
  /** limits of rows whose origin has no certificate here yet, and of rows set aside */
  maxOrphans: 10_000,
  maxOrphanBytes: 16 * 1024 * 1024,
  /**
   * Rate limit for the rows of one origin. It is ten times what a host writes at its busiest, when 1,000
   * claims start at once (about 1 MiB). Rows above the limit are dropped, and repair offers them again
   * (rule R16).
   */
  originBytesAtOnce: 8 * 1024 * 1024,
  originBytesPerSecond: 512 * 1024,
  /** limits of all rows kept of one origin: some thousand services, or tens of thousands of claims */
  maxOriginRows: 50_000,
  maxOriginBytes: 32 * 1024 * 1024,
} as const;

export type Tunables = { [K in keyof typeof DEFAULT_TUNABLES]: number };

export interface CoreConfig {
  /** null: containers stay in the engine's own networks and are reached by published ports */
  network: OverlayConfig | null;
  /** mesh domain of the agents' DNS */
  domain: string;
  /** resolver addresses for containers; empty: Docker's default stays */
  containerDns: string[];
  /** true if the agent was given seeds: names at which to find members */
  hasSeeds: boolean;
  /**
   * false: this host takes no part in rebalancing, so it neither gives tasks to new hosts nor takes any as a
   * new host
   */
  rebalances: boolean;
  tunables: Tunables;
}

export const defaultCoreConfig = (over: Partial<Tunables> = {}): CoreConfig => ({
  network: null,
  domain: 'shoal.internal',
  containerDns: [],
  hasSeeds: false,
  rebalances: true,
  tunables: { ...DEFAULT_TUNABLES, ...over },
});
