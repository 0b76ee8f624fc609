/** The routes of one-off commands. */
import type { OperationLine } from './operations.ts';
import type { LogLine } from './streams.ts';

export interface RunRoutes {
  /**
   * Runs one command with a service's settings, as a service of its own. The agent removes that service when the command has ended, when
   * the operation is cancelled, and when no client has followed it for 5 s.
   */
  'POST /run': { body: RunRequest; out: OperationLine<RunResult> | RunNews };
  /**
   * Waits for a one-off command whose operation is lost, as after a restart of the agent, and removes it as `POST /run` does.
   * Any host can do so. The answer has none of the command's output.
   */
  'POST /run/:service/resume': { out: OperationLine<RunResult> | RunNews };
}

/** `service` names the one-off service. `log` is a line of output, which only the clients that follow at that moment get. */
export type RunNews = { service: string } | { log: LogLine };

export interface RunRequest {
  /** service whose image and settings the command has */
  service: string;
  /** default: the service's own command */
  command?: string[];
  /** NAME=value */
  env?: string[];
  workdir?: string;
  user?: string;
  /** name or id of the host that is to run it */
  host?: string;
}

export interface RunResult {
  exitCode: number;
}
