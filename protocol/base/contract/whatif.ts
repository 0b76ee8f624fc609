/** The API that tells what the loss or the drain of hosts would do. */

export interface WhatIfRoutes {
  /**
   * Answers what would happen if the hosts in `lose` failed and those in `drain` were drained, all at once.
   * Changes nothing. Without hosts, the answer has one case for the loss of each host that has not failed.
   * `site:NAME` stands for all hosts of a site.
   */
  'POST /whatif': { body: { lose?: string[]; drain?: string[] }; out: WhatIfReport };
}

export interface WhatIfReport {
  /**
   * false if a task would find no host in any case, or finds none today; tasks that wait for their data do
   * not count
   */
  fits: boolean;
  cases: WhatIfCase[];
  /** tasks that wait already, and the outages that exist already; the cases do not repeat them */
  today: { tasks: WhatIfTask[]; dark: Outage[] };
  /** reasons why the answer may be too pessimistic or out of date, one line each */
  notes: string[];
}

export interface WhatIfCase {
  lose: string[];
  drain: string[];
  /** false if one of `tasks` would find no host */
  fits: boolean;
  /** true if it depends on the order of the auctions whether all tasks find a host */
  isTight: boolean;
  /** the tasks that this case affects; all other tasks stay as they are */
  tasks: WhatIfTask[];
  dark: Outage[];
  /** further consequences, one line each */
  notes: string[];
}

export interface WhatIfTask {
  task: string;
  service: string;
  /**
   * moves: it would run on `to`; no-host: no host could take it; data: it would wait for the host with its
   * data; waits: it would wait for something else, such as `depends_on`; ends: nothing would replace it, as
   * with a task of a global service; paused: its host survives, but would pause it because of
   * `failover: fenced`
   */
  outcome: 'moves' | 'no-host' | 'data' | 'waits' | 'ends' | 'paused';
  /** null: it runs nowhere today */
  from: string | null;
  to: string | null;
  /** the reason for the outcome; for a task that moves, a warning or null */
  why: string | null;
}

/** A service, domain or published port at which no task would answer. */
export interface Outage {
  type: 'service' | 'domain' | 'port';
  /** such as `shop_web`, `example.com/api` or `8080/tcp` */
  name: string;
  service: string;
  /** true: only until a replacement has started on another host */
  isBrief: boolean;
}
