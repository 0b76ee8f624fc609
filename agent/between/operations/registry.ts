/**
 * Keeps the operations that clients have begun on this agent, so that any client can list, follow and cancel
 * them.
 */

import { randomBytes } from 'node:crypto';
import type { Failure } from '../../../protocol/base/contract/errors.ts';
import type { OperationInfo, OperationLine } from '../../../protocol/base/contract/operations.ts';
import { ApiError } from '../../base/api-error.ts';
import type { Log } from '../../base/system/log.ts';
import { type OnProgress, runOperation } from './operation.ts';

/** An operation that has not begun. `Own` is the type of the lines that only this operation has. */
export interface PlannedOperation<T, Own = never> {
  /** such as "drain h2" */
  title: string;
  about?: OperationInfo['about'];
  isCancellable: boolean;
  /** `cancelled` aborts with an ApiError at a client's request, and when the agent closes. */
  run(report: OnProgress<Own>, cancelled: AbortSignal, followers: OperationFollowers<Own>): Promise<T>;
  /** Says why a result is no success; null if it is one. Callers that may only read see the message. */
  shortfall?(result: T): Failure | null;
}

/** The clients that follow an operation now. */
export interface OperationFollowers<Own> {
  count(): number;
  /**
   * Sends a line without storing it, and resolves once all followers have taken it. So output of any size
   * needs no memory here.
   */
  pass(line: Own): Promise<void>;
}

export interface OperationRegistry {
  /** Returns the id. */
  begin(planned: PlannedOperation<object, object>, caller: string | null, user?: string): string;
  list(): OperationInfo[];
  /**
   * Throws for an unknown id. The returned function writes the lines so far and then the new ones, until the
   * operation ends or `gone` aborts.
   */
  follow(id: string): (write: (line: object) => Promise<void>, gone: AbortSignal) => Promise<void>;
  cancel(id: string): OperationInfo;
  close(): void;
}

const MAX_RUNNING = 256;
const MAX_ENDED = 50;
/** A client that follows an operation later gets this many of its last lines. */
const MAX_LINES = 1_000;

interface Entry {
  info: OperationInfo;
  cancel: AbortController;
  /** all lines but progress, of which only the last one counts */
  lines: object[];
  progress: object | null;
  followers: Set<(line: object) => Promise<void>>;
}

const isRunning = ({ info }: Entry): boolean => info.state === 'running';

export function openOperationRegistry(log: Log): OperationRegistry {
  const entries = new Map<string, Entry>();

  function find(id: string): Entry {
    const found = entries.get(id);
    if (found) return found;
    throw new ApiError(
      'NOT_FOUND',
      `no such operation: ${id}; the agent that started it may be unreachable, or may have restarted`,
    );
  }

  function begin(
    { title, about, isCancellable, run, shortfall }: PlannedOperation<object, object>,
    caller: string | null,
    user?: string,
  ): string {
    const [running, ended] = [true, false].map((is) =>
      [...entries.values()].filter((one) => isRunning(one) === is),
    );
    if (running!.length >= MAX_RUNNING)
      throw new ApiError(
        'BUSY',
        `this host is already running ${MAX_RUNNING} operations: wait until some have finished`,
      );
    for (const { info } of ended!.slice(0, -MAX_ENDED)) entries.delete(info.id);
    const id = randomBytes(6).toString('hex');
    const since = new Date().toISOString();
    const entry: Entry = {
      info: {
        id,
        title,
        ...(about && { about }),
        since,
        caller,
        ...(user && { user }),
        state: 'running',
        isCancellable,
        error: null,
      },
      cancel: new AbortController(),
      lines: [],
      progress: null,
      followers: new Set(),
    };
    entries.set(id, entry);
    log('info', `began: ${title}`, { operation: id, ...(caller !== null && { caller }) });
    const followers: OperationFollowers<object> = {
      count: () => entry.followers.size,
      pass: async (line) => void (await Promise.all([...entry.followers].map((send) => send(line)))),
    };
    void runOperation<object, object>(
      (report) => run(report, entry.cancel.signal, followers),
      async (line) => {
        const missed = 'result' in line && shortfall?.(line.result as object);
        take(entry, missed ? { ...line, shortfall: missed } : line, log);
      },
    );
    return id;
  }

  return {
    begin,
    list: () => [...entries.values()].map(({ info }) => info),
    follow(id) {
      const entry = find(id);
      return (write, gone) => follow(entry, write, gone);
    },
    cancel(id) {
      const entry = find(id);
      const { title, isCancellable } = entry.info;
      if (!isRunning(entry)) return entry.info;
      if (!isCancellable)
        throw new ApiError('BAD_REQUEST', `'${title}' cannot be cancelled: wait for it to finish`);
      entry.cancel.abort(new ApiError('CANCELLED', 'a client has cancelled it'));
      return entry.info;
    },
    close() {
      for (const { cancel } of entries.values())
        cancel.abort(new ApiError('UNREACHABLE', 'the agent is shutting down'));
    },
  };
}

/** Keeps a line and passes it on. The log gets the outcome, since the client may be gone. */
function take(entry: Entry, written: object, log: Log): void {
  if (!isRunning(entry)) return;
  const line = written as OperationLine<unknown>;
  const { info, lines } = entry;
  if ('progress' in line) entry.progress = line;
  else lines.push(line);
  if (lines.length > MAX_LINES) lines.shift();
  const error = 'error' in line ? line.error : 'result' in line && line.shortfall;
  const endedAt = new Date().toISOString();
  if (error) {
    entry.info = { ...info, endedAt, state: error.code === 'CANCELLED' ? 'cancelled' : 'failed', error };
    log('warn', `${entry.info.state}: ${info.title}: ${error.message}`, { operation: info.id });
  } else if ('result' in line) {
    entry.info = { ...info, endedAt, state: 'done' };
    log('info', `done: ${info.title}`, { operation: info.id });
  }
  if ('step' in line || !isRunning(entry)) entry.progress = null;
  for (const send of entry.followers) void send(line);
}

/**
 * Each follower has its own queue, so a reader that hangs holds up neither the operation nor other readers.
 */
async function follow(
  entry: Entry,
  write: (line: object) => Promise<void>,
  gone: AbortSignal,
): Promise<void> {
  const over = Promise.withResolvers<void>();
  let written = Promise.resolve();
  const send = (line: object): Promise<void> => {
    written = written.then(() => write(line)).catch(() => undefined);
    if (!isRunning(entry) || gone.aborted) over.resolve();
    return written;
  };
  for (const line of [{ operation: entry.info }, ...entry.lines, entry.progress]) if (line) void send(line);
  gone.addEventListener('abort', () => over.resolve(), { once: true });
  entry.followers.add(send);
  await over.promise;
  entry.followers.delete(send);
  await written;
}
