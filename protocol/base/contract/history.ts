/** The API of past usage. */

export interface UsageHistoryRoutes {
  /**
   * Returns the past usage of all hosts and services, or of one `service` or `host`; with both, of the
   * service on that host. `sinceMs` is Unix time, by default an hour ago. `points` limits the number of
   * steps: up to 1,000 (default 300) with `service` or `host`, otherwise up to 100 (default 60).
   */
  'GET /history': {
    query: { service?: string; host?: string; sinceMs?: number; points?: number };
    out: UsageHistoryInfo;
  };
}

export interface UsageHistoryInfo {
  /** Unix time at which the first step begins; at most 35 days ago */
  fromMs: number;
  stepMs: number;
  /** `seenBy`: the host is silent, and this host has kept CPU and memory from its heartbeats */
  hosts: { host: string; hostId: string; seenBy: string | null; usage: UsageSeries }[];
  /** `usage` is the sum of the service's tasks on `hosts` */
  services: { service: string; hosts: string[]; usage: UsageSeries }[];
  /**
   * only if there are any, and not with `host`: all domains, or those of the service, summed over all proxies
   */
  domains?: { domain: string; requests: RequestSeries }[];
  /** hosts that did not answer within 4 s; the sums lack their tasks */
  silent: { host: string; reason: string }[];
  /** why a host does not keep all figures now, one line each */
  faults: { host: string; reason: string }[];
}

/** One mean for each step, oldest first; null if nothing was measured. */
export interface UsageSeries {
  /** of a host: thousandths of all cores; of a service: thousandths of one core */
  cpuMille: (number | null)[];
  memoryBytes: (number | null)[];
  receivedBytesPerSecond: (number | null)[];
  sentBytesPerSecond: (number | null)[];
  /** tasks that failed in the step and were tried again; a count, not a mean */
  restarts: (number | null)[];
  /** only of a service that had `autoscale` in this range: its running containers */
  replicas?: (number | null)[];
}

/** One mean for each step, as in `UsageSeries`. */
export interface RequestSeries {
  perMinute: (number | null)[];
  /** requests with a status of 500 or more, or whose visitor gave up waiting */
  failedPerMinute: (number | null)[];
  /** the time until an answer began */
  meanMs: (number | null)[];
}
