/** Operations: long changes that the agent carries to their end, and whose progress it streams to a client. */

import type { Envelope } from './api.ts';
import type { Failure } from './errors.ts';
import type { FileInput } from './files.ts';
import type { DeployPlan, DeployResult } from './results.ts';
import type { PullChoice, ServiceSpec } from './spec.ts';
import type { WaitRow } from './wait-rows.ts';

export interface OperationRoutes {
  /**
   * Replaces the running Compose project named `stack` by these services, on whatever host it runs. If they do not run within
   * `timeoutMs` (default: 60 s after the last progress) and for `monitorMs`, the stack is removed and the project starts again. `dryRun` changes nothing.
   */
  'POST /deploy/replace-compose': { body: ReplaceRequest; out: OperationLine<Replacement> };
}

/** A line in the answer of an operation. The last line has `result` or `error`. A line comes at least every 5 s. */
export type OperationLine<T> = OperationNews | { result: Envelope<T> } | { error: Failure };

/**
 * `step` says what begins now, and `note` is a remark for the operator. `progress` replaces the lines of the last
 * `progress`, and `rows` says the same as a table. `output` is a line of a job, after the name of its task.
 */
export type OperationNews =
  | { step: string }
  | { note: string }
  | { progress: string[]; rows?: WaitRow[] | undefined }
  | { output: string };

export interface ReplaceRequest {
  stack: string;
  services: ServiceSpec[];
  files?: FileInput[];
  prune?: boolean;
  pull?: PullChoice;
  timeoutMs?: number;
  monitorMs?: number;
  dryRun?: boolean;
}

export interface Replacement {
  /** host of the Compose project */
  host: string;
  /** containers that ran, in the order in which they stop */
  stopped: string[];
  /** unnamed volumes of these containers, with the tasks that take them over */
  unnamed: { task: string; path: string; volume: string }[];
  /** plans in a dry run */
  services: DeployResult[] | DeployPlan[];
}
