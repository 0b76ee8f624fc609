/**
 * Timeouts and intervals of the engines. They are not among the core's tunables because only this host's IO
 * depends on them.
 */
export const ENGINE_TIMING = {
  /** interval of pings; an engine that does not answer a ping within the timeout is reported as `down` */
  pingEveryMs: 3_000,
  pingDeadlineMs: 10_000,
  /** for reads: inspect, info */
  callMs: 10_000,
  /**
   * for the reads whose failure is an outage: a busy engine that answers pings gets this long for its list
   * and its start id
   */
  busyMs: 60_000,
  /**
   * for measuring all volumes, where the engine reads every folder, and for the calls around the load of an
   * image
   */
  measureMs: 120_000,
  /** for creating and starting: both copy files and set up networks, which is slow on busy disks */
  createMs: 60_000,
  startMs: 60_000,
  /**
   * the first inventory waits this long for the engine's log settings, so that the host knows them before it
   * takes tasks
   */
  logProbeMs: 2_000,
  /** for a forced removal; also added to the grace of a stop */
  removeMs: 30_000,
  /** a pull may make no progress for this long if its registry does not answer either */
  pullIdleMs: 120_000,
  /**
   * a pull may make no progress for this long if its registry answers: it may be queued behind other pulls
   */
  pullStuckMs: 1_800_000,
  /** for resolving a tag at a registry that is answering, or from which a service's release came */
  tagLongMs: 15_000,
  /**
   * for resolving the tag of an image that may be in no registry; short, since a deploy waits for the answer
   */
  tagMs: 2_000,
  /** for resolving a tag at a registry that did not answer the last time */
  tagAgainMs: 300,
  /**
   * the engine keeps working on a tag lookup after the timeout; the next lookup at that registry waits at
   * most this long
   */
  tagEndMs: 120_000,
  /** a registry that did not answer is not asked again for this long */
  tagRestMs: 60_000,
  /** interval of complete lists: engines drop events if the reader is slow */
  auditMs: 60_000,
  /** a start waits this long for an earlier operation on the same name */
  turnMs: 30_000,
  reconnectFirstMs: 250,
  reconnectCeilingMs: 5_000,
  /** pauses between attempts to stop a container */
  stopRetryFirstMs: 500,
  stopRetryCeilingMs: 15_000,
  /** interval at which the process engine checks whether adopted processes live */
  adoptedPollMs: 500,
  /** output of processes is added to the log at this interval */
  collectMs: 50,
} as const;

export type EngineTiming = { [K in keyof typeof ENGINE_TIMING]: number };
