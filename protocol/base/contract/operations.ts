/**
 * Operations: long changes that the agent carries to their end, and whose progress it streams to a client.
 */

import type { ApiEnvelope } from './api.ts';
import type { Failure } from './errors.ts';
import type { FileInput } from './files.ts';
import type { CopiedPath } from './local-files.ts';
import type { DeployOptions, DeployResult, ServiceDeployPlan } from './results.ts';
import type { PullChoice, ServiceSpec } from './spec.ts';

export interface OperationRoutes {
  /**
   * Lists the operations that run on this agent, and the last ones that have ended, oldest first. `all` adds
   * those of the other operator hosts that answer.
   */
  'GET /operations': { query: { all?: boolean }; out: OperationInfo[] };
  /** Follows an operation of any host: first its last 1,000 lines, then the new ones until its end. */
  'GET /operations/:operation': { out: OperationLine<unknown> };
  /**
   * Asks an operation to stop, and answers at once. Its last line tells how it has ended. An operation that
   * has ended stays as it is.
   */
  'POST /operations/:operation/cancel': { out: OperationInfo };
  /**
   * Replaces the running Compose project named `stack` by these services, on whatever host it runs. If they
   * do not run within `timeoutMs` (default: 60 s after the last progress) and for `monitorMs`, the stack is
   * removed and the project starts again. `dryRun` changes nothing.
   */
  'POST /deploy/replace-compose': {
    query: Pick<DeployOptions, 'author' | 'commit' | 'message'>;
    body: ReplaceComposeRequest;
    out: OperationLine<ReplaceComposeResult>;
  };
}

export interface OperationInfo {
  id: string;
  /** such as "drain h2" */
  title: string;
  /** only for these actions: the name of the volume, host or stack */
  about?: { action: 'move' | 'restore' | 'recovery' | 'drain' | 'drill'; name: string } | undefined;
  /** only for an operation of another host: the name of that host */
  host?: string;
  /** ISO date of its start */
  since: string;
  /** ISO date; absent while it runs */
  endedAt?: string;
  /** name that its client gave */
  caller: string | null;
  /** only if a user has begun it */
  user?: string;
  /** `done`: it has reached its aim. An operation with a `shortfall` has `failed`. */
  state: 'running' | 'done' | 'failed' | 'cancelled';
  isCancellable: boolean;
  error: Failure | null;
}

/**
 * A line in the answer of an operation. The first line has `operation`, the last `result` or `error`. A line
 * comes at least every 5 s. A result with `shortfall` is no success: a drain whose time was up, a restore
 * that left something out, a command that did not end with 0.
 */
export type OperationLine<T> =
  | { operation: OperationInfo }
  | OperationProgress
  | { result: ApiEnvelope<T>; shortfall?: Failure }
  | { error: Failure };

/**
 * `step` says what begins now, `message` what has happened, and `note` is a remark for the operator.
 * `progress` replaces the lines of the last `progress`, and `rows` says the same as a table. `output` is a
 * line of a job, after the name of its task.
 */
export type OperationProgress =
  | { step: string }
  | { message: string }
  | { note: string }
  | { progress: string[]; rows?: ProgressRow[] | undefined }
  | { output: string };

export interface ReplaceComposeRequest {
  stack: string;
  services: ServiceSpec[];
  files?: FileInput[];
  /** as in `POST /deploy` */
  liveFolders?: CopiedPath[];
  copiedPaths?: CopiedPath[];
  prune?: boolean;
  pull?: PullChoice;
  timeoutMs?: number;
  monitorMs?: number;
  dryRun?: boolean;
  /** as in `ConfirmOption` */
  confirm?: string | undefined;
}

export interface ReplaceComposeResult {
  /** host of the Compose project */
  host: string;
  /** containers that ran, in the order in which they stop */
  stopped: string[];
  /** anonymous volumes of these containers, with the tasks that take them over */
  unnamed: { task: string; path: string; volume: string }[];
  /** the results of the deploy, or its plans in a dry run */
  services: DeployResult[] | ServiceDeployPlan[];
}

export interface ProgressRow {
  /** a service, a task or an image */
  name: string;
  host: string | null;
  state: string;
  message: string | null;
  /** text that changes often, such as a count of bytes */
  detail: string | null;
  /** `watch`: the task runs, and only its monitoring period has yet to end */
  kind: 'done' | 'watch' | 'wait' | 'failure';
}
