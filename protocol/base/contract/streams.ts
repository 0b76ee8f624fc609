/** Streams of the API, one JSON document a line: events and output of tasks. */

import type { HostId } from '../identity.ts';

/**
 * One event. All keys are always there, null if they do not apply; protocol/base/event-kinds.ts lists the
 * kinds.
 */
export interface EventInfo {
  id: string;
  /**
   * ISO time in UTC, by the clock of the host that saw it; for an operator's change the time of the change
   */
  at: string;
  /** `host.failed`, `task.moved` ...; later versions may add some */
  kind: string;
  /** description in one line */
  text: string;
  /** host on which or to which it happened */
  host: string | null;
  hostId: HostId | null;
  service: string | null;
  serviceId: string | null;
  task: string | null;
  /** host from which a task came, or whose edit was overwritten */
  from: string | null;
  /** host whose operator asked for it */
  by: string | null;
  /**
   * name that the operator's client gave, such as the user of the `shoal` command; null without a name, or if
   * the host `by` does not answer
   */
  caller: string | null;
  /** the user who asked for it, as the agent has checked by an ssh key */
  user: string | null;
  /** changed field groups, an image, an exit code */
  detail: string | null;
  /** reason in words */
  cause: string | null;
  /** hosts that reported the event, among the hosts that answered */
  seenBy: string[];
}

/** Names hosts that did not answer, so their events are missing. */
export interface EventGap {
  kind: 'gap';
  silent: { host: string; reason: string }[];
  text: string;
}

export interface HostLogRoutes {
  /**
   * Streams the last 1 MiB that an agent has logged since its start, or with `proxy` the log of its proxy.
   * The default of `host` is the host that answers. `task` is `agent` or `proxy`. `sinceMs` is Unix time. An
   * interrupted log ends with a line that has an `error`.
   */
  'GET /host-logs': {
    query: { host?: string; proxy?: boolean; follow?: boolean; tail?: number; sinceMs?: number };
    out: LogLine;
  };
}

export interface LogLine {
  task: string;
  host: string;
  /** `shoal`: no output of the task but a remark for the reader, such as that a host does not answer */
  stream: 'stdout' | 'stderr' | 'shoal';
  line: string;
  /**
   * only for lines of more than 4 million characters: the line goes on in the next piece of this task and
   * stream
   */
  isPartial?: true;
  /** only for the last remark of logs that are not followed: reading has failed, and no task was reached */
  isFailure?: true;
  /** time of writing by the host's clock, ISO in UTC with up to nine decimals */
  at: string | null;
  /** only for readers in the agent that ask for it; remarks about a whole host have no task */
  ids?: { host: HostId; task: string | undefined };
}

export type FailedOutputQuery = {
  /** the service's last update has failed, so only its containers count, even if they have not crashed */
  ofUpdate?: boolean | undefined;
  /** a crash of this age still counts, although its task runs again */
  withinMs?: number | undefined;
};

/** The end of a failed container's output, without escape sequences. */
export interface FailedOutput {
  task: string;
  host: string;
  /** at most twenty, with the names of the container's variables and secrets in place of their values */
  lines: string[];
}
