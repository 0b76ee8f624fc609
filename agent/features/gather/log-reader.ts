/**
 * Reads the log of one container on any host. If the log breaks off, reading continues from that line.
 * Faults, such as a host that does not answer, come as lines of their own.
 */

import type { LogLine, TaskState } from '../../../protocol/base/contract/api.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { isAfterRun } from '../../../protocol/views/queries/container-runs.ts';
import { errorText } from '../../base/system/error-text.ts';
import type { AskContext } from '../../between/calls/ask-hosts.ts';
import { LogReadFailed, remoteLogs } from '../../between/calls/logs.ts';
import { isHostExpectedUp, openCallTo } from '../../between/calls/reach.ts';
import type { Engine, EngineLogLine as EngineLine } from '../../drivers/engine/engine.ts';
import { plainText } from '../../drivers/engine/last-words.ts';
import { maskOfClaim } from '../../drivers/engine/masking.ts';
import type { TaskContainer } from './containers.ts';
import { joinLogPieces } from './whole-lines.ts';

export interface LogsContext extends AskContext {
  engine: Pick<Engine, 'logs'>;
}

export interface LogQuery {
  /** slot of the task to read; null: all tasks */
  slot: string | null;
  /** host whose tasks to read; null: all hosts */
  hostId: HostId | null;
  /** id of the only task to read */
  taskId?: string | undefined;
  /** lines get the ids of their host and task */
  withIds?: boolean;
  follow: boolean;
  /** following ends once all tasks have ended for good and all their output was read */
  untilEnd: boolean;
  /** read only the last run of each task that has ended */
  previous: boolean;
  /** read only containers of the latest release */
  latest?: boolean;
  /** lines get the names of variables and secrets in place of their values (rule C95) */
  masked?: boolean;
  /** read only the containers of this run of a scheduled job, named by its time */
  run?: string | undefined;
  tail: number | undefined;
  sinceMs: number | undefined;
  /** hosts already reported as not answering, shared by all logs that are read together */
  silent: Set<HostId>;
  outcome?: LogReadOutcome;
}

/** Is shared by all logs that are read together. */
export interface LogReadOutcome {
  /** a log has given a line, or was read to its end */
  isReached: boolean;
  lastFault?: LogLine;
}

type Origin = Pick<TaskContainer, 'task' | 'host' | 'hostId'> & { taskId?: string };

export interface LogReader {
  /** Continues where the last read stopped. `tail` overrides the `tail` of the options. Never throws. */
  read(source: TaskContainer, tail?: number): AsyncGenerator<LogLine>;
  /** true if there may be more to read */
  isDue(source: TaskContainer): boolean;
  isReading(): boolean;
  /** at most one line for each host, however many of its logs cannot be read */
  trouble(source: Origin, error: unknown): Generator<LogLine>;
}

/**
 * The read position in a container's log: the last timestamp `at`, and the number of lines read with that
 * timestamp.
 */
interface Progress {
  at: string;
  ofStamp: number;
  isReading: boolean;
  /** true once the log was read to its end */
  isWhole: boolean;
  /** true if the lines have timestamps, so that reading can resume from a timestamp */
  resumable: boolean;
  notBefore: number;
  /** the container's last change at the last read; a later one may be the end of another run */
  changedMs: number;
  /** true once an error of this log was reported */
  failed: boolean;
}

/** Shortest pause before a log that ended or broke off is opened again. */
const AGAIN_MS = 1_000;
/** A host whose log stays open this long counts as answering again. */
const STEADY_MS = 2_000;
/** The clocks of two hosts may differ by this much when a container's age is judged. */
const CLOCKS_MS = 2_000;
/** A container that is found this soon after reading began counts as old, so `tail` applies to it. */
const BEGINNING_MS = 250;

const GOES_ON = new Set<TaskState>(['running', 'unhealthy', 'starting']);
export const hasContainerEnded = ({ state }: TaskContainer): boolean =>
  state === 'finished' || state === 'failed';

export function createLogReader(member: LogsContext, query: LogQuery, signal: AbortSignal): LogReader {
  const beganMs = Date.now();
  /** by container id */
  const read = new Map<string, Progress>();
  const { silent } = query;
  const outcome: LogReadOutcome = query.outcome ?? { isReached: false };
  const originOf = ({ task, host, hostId, taskId }: Origin): Pick<LogLine, 'task' | 'host' | 'ids'> => ({
    task,
    host,
    ...(query.withIds && { ids: { host: hostId, task: taskId } }),
  });
  const say = (source: Origin, line: string): LogLine => {
    outcome.lastFault = { ...originOf(source), stream: 'shoal', line, at: null };
    return outcome.lastFault;
  };

  async function* readOn(source: TaskContainer, tail = query.tail): AsyncGenerator<LogLine> {
    const progress = read.getOrInsertComputed(source.containerId, newProgress);
    // Without timestamps, reading again would repeat the log from its beginning.
    if (!progress.resumable) return;
    progress.isReading = true;
    progress.isWhole = false;
    progress.changedMs = source.sinceMs;
    try {
      yield* unread(source, progress, tail);
      progress.isWhole = true;
    } catch (error) {
      if (!signal.aborted) yield* tellProblem(source, progress, error);
    } finally {
      outcome.isReached ||= progress.isWhole || progress.ofStamp > 0;
      progress.isReading = false;
      progress.notBefore = performance.now() + AGAIN_MS;
    }
  }

  async function* unread(
    source: TaskContainer,
    progress: Progress,
    tail: number | undefined,
  ): AsyncGenerator<LogLine> {
    const { at: resumedAt, ofStamp } = progress;
    const mask = query.masked ? member.loop.read((state) => maskOfClaim(state, source.claim)) : undefined;
    if (mask === null) throw new LogReadFailed('this host lacks the values that it would have to hide');
    let skip = ofStamp;
    for await (const { at, ...line } of joinLogPieces(linesOf(source, rangeOf(source, progress, tail)))) {
      if (source.run && isAfterRun(source.run, Date.parse(at))) return;
      if (at < resumedAt) continue;
      if (at === resumedAt && skip > 0) {
        skip -= 1;
        continue;
      }
      note(progress, at);
      const shown = mask ? { ...line, line: mask(plainText(line.line)) } : line;
      yield { ...originOf(source), ...shown, at: at === '' ? null : at };
    }
  }

  async function* linesOf(source: TaskContainer, range: Range): AsyncGenerator<EngineLine> {
    const options = { follow: query.follow && !hasContainerEnded(source), ...range };
    if (source.hostId === member.identity.host) {
      yield* member.engine.logs(source.container, { ...options, signal });
      return;
    }
    const stream = await openCallTo(member, source.hostId, signal);
    // Wait before the host counts as answering. Otherwise a host that closes every call at once is reported
    // each time.
    const steady = setTimeout(() => silent.delete(source.hostId), STEADY_MS);
    try {
      yield* remoteLogs(stream, { container: source.container, ...options });
    } finally {
      clearTimeout(steady);
    }
  }

  /**
   * Chooses the range to read: the rest of an interrupted log, the whole log of a container that started
   * while following, else the requested range.
   */
  function rangeOf(
    { sinceMs: changedMs, run }: TaskContainer,
    { at }: Progress,
    tail: number | undefined,
  ): Range {
    if (at !== '') return { tail: undefined, sinceMs: Date.parse(at) };
    // The engine's last lines would be those of a later run.
    if (run)
      return { tail: run.untilMs ? undefined : tail, sinceMs: Math.max(run.sinceMs, query.sinceMs ?? 0) };
    const isNew = query.follow && changedMs > beganMs - CLOCKS_MS && Date.now() - beganMs > BEGINNING_MS;
    return { tail: isNew ? undefined : tail, sinceMs: query.sinceMs };
  }

  function* tellProblem(source: TaskContainer, progress: Progress, error: unknown): Generator<LogLine> {
    if (!(error instanceof LogReadFailed) && source.hostId !== member.identity.host) {
      yield* problem(source, error);
      return;
    }
    const broken = query.follow ? 'was interrupted and is being reopened' : 'is not complete';
    const what = progress.at === '' ? 'cannot be read' : broken;
    if (!progress.failed) yield say(source, `its log ${what}: ${errorText(error)}`);
    progress.failed = true;
  }

  function* problem(source: Origin, error: unknown): Generator<LogLine> {
    if (silent.has(source.hostId)) return;
    silent.add(source.hostId);
    const then = query.follow ? 'will continue when it answers' : 'are not complete';
    yield say(
      source,
      `cannot read logs from ${source.host} (${errorText(error)}): the logs of its tasks ${then}`,
    );
  }

  function isDue(source: TaskContainer): boolean {
    const { containerId, hostId, state } = source;
    const progress = read.get(containerId);
    if (!progress) return true;
    if (progress.isReading || !progress.resumable || performance.now() < progress.notBefore) return false;
    const isRead = progress.isWhole && progress.changedMs === source.sinceMs;
    const isUnfinished = hasContainerEnded(source) && !isRead && !progress.failed;
    if (!isUnfinished && !GOES_ON.has(state)) return false;
    return hostId === member.identity.host || isHostExpectedUp(member, hostId);
  }

  return {
    read: readOn,
    isDue,
    isReading: () => [...read.values()].some(({ isReading }) => isReading),
    trouble: problem,
  };
}

interface Range {
  tail: number | undefined;
  sinceMs: number | undefined;
}

const newProgress = (): Progress => ({
  at: '',
  ofStamp: 0,
  isReading: false,
  isWhole: false,
  resumable: true,
  notBefore: 0,
  changedMs: 0,
  failed: false,
});

/** Records the newest timestamp that was read, since stdout and stderr may be slightly out of order. */
function note(progress: Progress, at: string): void {
  progress.resumable = at !== '';
  if (at === progress.at) progress.ofStamp += 1;
  if (at <= progress.at) return;
  progress.at = at;
  progress.ofStamp = 1;
}
