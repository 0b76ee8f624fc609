/** Tasks that are stopping or were killed, as `GET /tasks` lists them with `old`. */
import type { TaskInfo } from './services.ts';

export interface TaskWithStop extends TaskInfo {
  /** only with `old`, for a task that is `stopping`, or `stopped` by a kill */
  stop?: TaskStopInfo;
}

export interface TaskStopInfo {
  /** the `stop_grace_period` of its container */
  graceMs: number;
  /**
   * how long it has been stopping, without the pause in which clients forget its address; 0 once it was
   * killed
   */
  forMs: number;
  isKilled: boolean;
}
