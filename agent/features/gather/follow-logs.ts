/**
 * Reads the log of a service: of all its tasks on all hosts, ended ones too, in order of time. While
 * following, no log waits for another, and new containers are looked for every half second.
 */

import type { LogLine } from '../../../protocol/base/contract/api.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import type { State } from '../../../protocol/base/state.ts';
import { isoText } from '../../../protocol/base/time.ts';
import { firstRunSince, isJobRunOver } from '../../../protocol/base/words/job-words.ts';
import { MAX_RETAINED_PER_SLOT } from '../../../protocol/reconcile/containers/kept.ts';
import { lastEndedRun } from '../../../protocol/views/queries/container-runs.ts';
import { haveAllTasksFinished } from '../../../protocol/views/queries/ended.ts';
import { jobInfo } from '../../../protocol/views/queries/jobs.ts';
import { delay } from '../../base/waiting.ts';
import { serviceContainers, type TaskContainer } from './containers.ts';
import { type EndedTaskSearch, searchEndedTasks } from './ended.ts';
import { lastLines, linesAmongLast, mergeLogs } from './in-order.ts';
import {
  createLogReader,
  hasContainerEnded,
  type LogQuery,
  type LogReader,
  type LogsContext,
} from './log-reader.ts';

const LOOK_MS = 500;

interface Following {
  member: LogsContext;
  serviceId: string;
  query: LogQuery;
  signal: AbortSignal;
  reader: LogReader;
  ended: EndedTaskSearch;
}

/** Returns all lines that exist now, in order of time. */
export async function* readServiceLog(
  member: LogsContext,
  serviceId: string,
  query: LogQuery,
  signal: AbortSignal,
): AsyncGenerator<LogLine> {
  const following = begin(member, serviceId, query, signal);
  yield* await problems(following);
  yield* await beginning(following);
  yield* mergeLogs(logsOfTasks(following, sourcesOf(following) ?? []));
}

/** Follows the log until the signal aborts or the service and all its containers are gone. */
export async function followServiceLog(
  member: LogsContext,
  serviceId: string,
  query: LogQuery,
  signal: AbortSignal,
  write: (line: LogLine) => Promise<void>,
): Promise<void> {
  const following = begin(member, serviceId, query, signal);
  const { reader, ended } = following;
  const writeAll = async (lines: AsyncIterable<LogLine> | Iterable<LogLine>): Promise<void> => {
    for await (const line of lines) await write(line);
  };
  await writeAll(await problems(following));
  await writeAll(await beginning(following));
  await writeAll(mergeLogs(logsOfEnded(following, sourcesOf(following) ?? [])));
  while (!signal.aborted) {
    if (query.untilEnd && !reader.isReading() && isAllOver(following)) {
      await ended.look();
      // Read each log once more from where it stopped: an engine may end a followed log before its last
      // lines.
      for (const source of sourcesOf(following) ?? []) await writeAll(reader.read(source));
      return;
    }
    const now = sourcesOf(following);
    if (!now && !reader.isReading()) return;
    for (const source of now ?? []) if (reader.isDue(source)) void writeAll(reader.read(source));
    void ended.look();
    await delay(LOOK_MS, signal);
  }
}

const begin = (member: LogsContext, serviceId: string, query: LogQuery, signal: AbortSignal): Following => ({
  member,
  serviceId,
  query,
  signal,
  reader: createLogReader(member, query, signal),
  ended: searchEndedTasks(member, serviceId, signal),
});

/** Looks for ended containers on all hosts, and returns a line for each host that did not answer. */
async function problems({ ended, reader, query }: Following): Promise<LogLine[]> {
  await ended.look();
  return ended
    .silent(query.slot)
    .filter(({ hostId }) => query.hostId === null || hostId === query.hostId)
    .flatMap(({ error, ...host }) => [...reader.trouble(host, error)]);
}

const isAllOver = ({ member, serviceId, query: { run } }: Following): boolean =>
  member.loop.read((state) => {
    const service = state.services.get(serviceId);
    if (!service) return false;
    const job = jobInfo(state, service);
    return job && run !== undefined ? isJobRunOver(job, run) : haveAllTasksFinished(state, service);
  });

/** Lists each container once, by its id. Null: the service is gone. */
function sourcesOf({ member, serviceId, query, ended }: Following): TaskContainer[] | null {
  return member.loop.read((state) => {
    const service = state.services.get(serviceId);
    if (!service) return null;
    const all = [...serviceContainers(state, service), ...ended.found(state)].filter(
      ({ isLatest }) => isLatest || !query.latest,
    );
    const job = query.run === undefined ? null : jobInfo(state, service);
    const ofRun = job && firstRunSince(job, query.run ?? '');
    const known = new Map(all.map((source) => [source.containerId, source]));
    return [...known.values()]
      .filter(({ container }) => ofRun?.some((run) => run.container === container) ?? true)
      .filter(({ task }) => query.slot === null || task === `${service.name}.${query.slot}`)
      .filter(({ hostId }) => query.hostId === null || hostId === query.hostId)
      .filter(({ taskId }) => query.taskId === undefined || taskId === query.taskId)
      .map((source) => (query.previous ? asLastEndedRun(state, source) : source))
      .filter((source, _, others) => !query.previous || isLastEnded(source, others));
  });
}

/** Narrows a container that was started again down to its last run that has ended. */
function asLastEndedRun(state: State, source: TaskContainer): TaskContainer {
  const run = lastEndedRun(state, source.hostId, source.container, hasContainerEnded(source));
  return run ? { ...source, run, state: 'finished', sinceMs: run.untilMs ?? source.sinceMs } : source;
}

const isLastEnded = (source: TaskContainer, all: readonly TaskContainer[]): boolean =>
  hasContainerEnded(source) &&
  !all.some(
    (one) =>
      one.task === source.task &&
      one.hostId === source.hostId &&
      hasContainerEnded(one) &&
      one.sinceMs > source.sinceMs,
  );

/**
 * If a service's first kept line is this soon after its creation, no lines are lost, unless containers were
 * dropped.
 */
const FIRST_LINE_MS = 60_000;

/**
 * Returns a line that says when the available logs begin, if the query asks for earlier lines that may be
 * gone.
 */
async function beginning(following: Following): Promise<LogLine[]> {
  const { member, serviceId, query, signal } = following;
  const service = member.loop.read(({ services }) => services.get(serviceId));
  if (query.sinceMs === undefined || query.withIds || query.previous || !service) return [];
  const sources = sourcesOf(following) ?? [];
  const ended = sources.filter(hasContainerEnded);
  const [oldest] = (ended.length > 0 ? ended : sources).toSorted((a, b) => a.sinceMs - b.sinceMs);
  if (!oldest) return [];
  const whole = { ...query, follow: false, sinceMs: undefined, tail: undefined, silent: new Set<HostId>() };
  const over = new AbortController();
  const lines = createLogReader(member, whole, AbortSignal.any([signal, over.signal])).read(oldest);
  const first = Date.parse((await lines.next()).value?.at ?? '');
  over.abort();
  await lines.return(undefined);
  const isWhole = first < service.createdAt + FIRST_LINE_MS && ended.length < MAX_RETAINED_PER_SLOT;
  if (isWhole || !(first > query.sinceMs)) return [];
  const line = `logs are only available from ${isoText(first)} on`;
  return [{ task: service.name, host: oldest.host, stream: 'shoal', line, at: null }];
}

const byTask = (sources: TaskContainer[]): TaskContainer[][] => [
  ...Map.groupBy(sources, ({ task }) => task).values(),
];

/** Makes one log of each task, since its last lines may come from several containers. */
function logsOfTasks(
  { query: { tail }, reader }: Following,
  sources: TaskContainer[],
): AsyncIterable<LogLine>[] {
  return byTask(sources).flatMap((containers) => {
    const logs = containers.map((source) => reader.read(source));
    const isCut = logs.length === 1 && containers[0]?.run?.untilMs === undefined;
    return tail === undefined || isCut ? logs : [lastLines(mergeLogs(logs), tail)];
  });
}

/**
 * Reads the logs of ended containers before a running one of the same task is followed. With `tail`, they
 * give the lines that are among the last ones of their task.
 */
function logsOfEnded(
  { member, query, signal, reader }: Following,
  sources: TaskContainer[],
): AsyncIterable<LogLine>[] {
  // This reader has positions of its own, so the running containers are still followed from their `tail`.
  const preview = createLogReader(member, { ...query, follow: false, silent: new Set() }, signal);
  return byTask(sources).flatMap((containers) => {
    const ended = containers.filter(hasContainerEnded).map((source) => reader.read(source));
    if (ended.length === 0 || query.tail === undefined) return ended;
    const running = containers.filter((one) => !hasContainerEnded(one)).map((one) => preview.read(one));
    return [linesAmongLast(ended, running, query.tail)];
  });
}
