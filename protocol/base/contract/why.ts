/** The explanation of where a task runs. */

import type { Load } from '../load.ts';
import type { TaskState } from './api.ts';

export interface WhyInfo {
  task: string;
  holder: string | null;
  state: TaskState;
  message: string | null;
  /** what chose the host among several: `zones`, `replicas`, `alike` or `score`; `tie`; or `late` if a better host did not bid in time */
  decidedBy?: { entry: string; text: string } | undefined;
  /** `parts`: the terms that add up to the score, such as `rank` and `memory`; kept for the best three bids */
  bids: {
    host: string;
    score: number;
    term: number;
    won: boolean;
    parts?: { name: string; score: number }[];
  }[];
  /** hosts that could not take the task, and the constraint that refused it */
  refused: { host: string; filter: string; reason: string }[];
  /** published loads from which hosts were ranked */
  loads: { host: string; load: Load | null; ageMs: number | null; tasks: number }[];
}
