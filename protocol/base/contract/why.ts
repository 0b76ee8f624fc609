/** The explanation of where a task runs. */

import type { HostLoad } from '../load.ts';
import type { TaskState } from './api.ts';
import type { HostStrain } from './hosts.ts';
import type { Fix } from './problems.ts';
import type { AutoscaleInfo } from './services.ts';

export interface PlacementInfo {
  task: string;
  holder: string | null;
  state: TaskState;
  message: string | null;
  /** the fixes that `shoal status` shows for its service, the best first */
  fixes?: Fix[];
  /** why the new version fails, while `state` and `holder` are those of the former one */
  updateFailure?: string | undefined;
  /** why `holder` got the task, in words that follow its name; missing if that is not known */
  choice?: string | undefined;
  /**
   * what chose the host among several: `container`, `memory`, `cpu`, `zones`, `replicas`, `ports`, `alike`,
   * `well`, `paths` or `score`; `tie`; or `late` if a better host did not bid in time
   */
  decidedBy?: { entry: string; text: string } | undefined;
  /**
   * `parts`: the terms that add up to the score, such as `rank` and `memory`; kept for the best three bids
   */
  bids: {
    host: string;
    score: number;
    term: number;
    won: boolean;
    parts?: { name: string; score: number }[];
  }[];
  /** only for the first of the tasks of a service with `autoscale` */
  autoscale?: AutoscaleInfo | undefined;
  /** hosts that could not take the task, and the constraint that refused it */
  refused: { host: string; filter: string; reason: string }[];
  /** the loads by which hosts were ranked, and their age at that time; null: unknown */
  loads: {
    host: string;
    load: HostLoad | null;
    ageMs: number | null;
    tasks: number;
    strain?: HostStrain[];
  }[];
}
