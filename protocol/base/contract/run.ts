/** The routes of one-off commands. */
import type { FileInput } from './files.ts';
import type { OperationLine } from './operations.ts';
import type { ExecRequest } from './sessions.ts';
import type { PullChoice, ServiceSpec } from './spec.ts';
import type { LogLine } from './streams.ts';

export interface OneOffRoutes {
  /**
   * Runs one command with a service's settings, as a service of its own. The agent removes that service when
   * the command has ended, when the operation is cancelled, and when no client has followed it for 5 s.
   */
  'POST /run': { body: OneOffRequest; out: OperationLine<OneOffResult> | OneOffProgress };
  /**
   * Waits for a one-off command whose operation is lost, as after a restart of the agent, and removes it as
   * `POST /run` does. Any host can do so. The answer has none of the command's output.
   */
  'POST /run/:service/resume': { out: OperationLine<OneOffResult> | OneOffProgress };
  /**
   * Lets a one-off command with `attach` start, and carries its input and output as `POST /exec` does.
   * Answers BUSY after 10 s if no host is ready to start it: ask again. If the connection breaks, a command
   * with input is killed, and any other runs on.
   */
  'POST /run/:service/attach': { body: Pick<ExecRequest, 'size'>; out: never };
}

/**
 * `service` names the one-off service. `log` is a line of output, which only the clients that follow at that
 * moment get. `attachTo` names the service again, once it waits for `POST /run/:service/attach`.
 */
export type OneOffProgress = { service: string } | { log: LogLine } | { attachTo: string };

export interface OneOffRequest extends OneOffOverrides {
  /** service whose image and settings the command has */
  service: string;
  /** is used instead of the deployed service, which then need not exist */
  fromFile?: ServiceToRun;
  /** runs nothing, and ends with exit code 0 unless the command would be refused */
  dryRun?: boolean;
}

/**
 * A service as a deploy would send it. The command starts once its `depends_on` is met, and gets its own
 * copies of `files`.
 */
export interface ServiceToRun {
  stack: string;
  spec: ServiceSpec;
  files?: FileInput[];
  pull?: PullChoice;
}

/** How a one-off command differs from the specification that it is made from. */
export interface OneOffOverrides {
  /** replaces the entrypoint, and drops the service's own command; an empty list removes the entrypoint */
  entrypoint?: string[];
  /** default: the service's own command */
  command?: string[];
  /** NAME=value */
  env?: string[];
  workdir?: string;
  user?: string;
  /** name or id of the host that is to run it */
  host?: string;
  /** asks for exact bytes through `POST /run/:service/attach` instead of `log` lines */
  attach?: { input?: boolean; tty?: boolean };
}

export interface OneOffResult {
  exitCode: number;
}
