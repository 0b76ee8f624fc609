import type { EngineLogLine, LogReadOptions } from '../contract.ts';
import { lineSplitter } from '../lines.ts';
import { type DockerApi, DockerFailed, isStatus, stringField } from './connection.ts';
import { demuxStream, STREAM_CUT_ERROR } from './frames.ts';
import type { DockerObserver } from './observe.ts';

/** Output of one of our containers. It ends when the container ends or the signal aborts. */
export async function* dockerLogs(
  connection: DockerApi,
  observer: DockerObserver,
  name: string,
  options: LogReadOptions,
  callMs: number,
): AsyncIterable<EngineLogLine> {
  const { id } = await observer.ours(name);
  if (options.signal.aborted) return;
  try {
    yield* readContainerLogs(connection, { id, name }, options, callMs);
  } catch (err) {
    if (!options.signal.aborted) throw err;
  }
}

/** Rejects with one line if the engine cannot read the log or breaks off. */
export async function* readContainerLogs(
  connection: DockerApi,
  container: { id: string; name: string },
  options: LogReadOptions,
  callMs: number,
): AsyncIterable<EngineLogLine> {
  const stream = await openLogs(connection, container, options, callMs).catch(async (err) => {
    throw isStatus(err, NOT_READABLE) ? await unreadable(connection, container.id, callMs) : err;
  });
  try {
    yield* parseLogLines(stream);
  } catch (err) {
    // Node's own message about a connection that closed too early does not explain what happened.
    throw err instanceof DockerFailed ? err : new DockerFailed(STREAM_CUT_ERROR);
  }
}

function openLogs(
  connection: DockerApi,
  { id, name }: { id: string; name: string },
  options: LogReadOptions,
  callMs: number,
) {
  const query = {
    stdout: '1',
    stderr: '1',
    follow: options.follow ? '1' : '0',
    tail: options.tail === undefined ? 'all' : String(options.tail),
    since: options.sinceMs === undefined ? '0' : (options.sinceMs / 1000).toFixed(3),
    timestamps: '1',
  };
  const path = `/containers/${id}/logs`;
  return connection.open(`open the log of ${name}`, callMs, options.signal, { path, query });
}

/** status of the answer if the log driver of the container keeps no output */
const NOT_READABLE = 501;

interface Logged {
  HostConfig: { LogConfig?: unknown };
}

async function unreadable(connection: DockerApi, id: string, callMs: number): Promise<DockerFailed> {
  const path = `/containers/${id}/json`;
  const shown = await connection.call<Logged>('show the container', callMs, { path }).catch(() => null);
  const driver = stringField(shown?.HostConfig.LogConfig, 'Type') ?? 'unknown';
  return new DockerFailed(
    `Docker's log driver "${driver}" keeps no logs that shoal can read. If the service sets this driver under \`logging\`, use json-file ` +
      'instead; otherwise set "log-driver" to "local" or "json-file" in /etc/docker/daemon.json of that host, restart Docker, and ' +
      'update the service with --force',
    NOT_READABLE,
  );
}

/**
 * Time at the beginning of each line: `2026-01-31T12:00:00.123456789Z `. The log driver `local` uses the
 * host's time zone, as in `+05:30`.
 */
const STAMP = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(\.\d{1,9})?(Z|[+-]\d\d:\d\d) /;
const STAMP_BYTES = 36;

/** Reads lines from frames. Each frame has its own time, also if several of them make one long line. */
export async function* parseLogLines(stream: AsyncIterable<Buffer>): AsyncIterable<EngineLogLine> {
  const readers = {
    stdout: { splitter: lineSplitter(), at: '' },
    stderr: { splitter: lineSplitter(), at: '' },
  };
  for await (const { stream: name, bytes } of demuxStream(stream)) {
    const reader = readers[name];
    const stamp = bytes.toString('latin1', 0, STAMP_BYTES).match(STAMP);
    if (stamp) reader.at = inUtc(stamp);
    for (const piece of reader.splitter.push(bytes.subarray(stamp?.[0].length ?? 0)))
      yield { stream: name, ...piece, at: reader.at };
  }
  for (const name of ['stdout', 'stderr'] as const) {
    const { splitter, at } = readers[name];
    for (const piece of splitter.end()) yield { stream: name, ...piece, at };
  }
}

/** Converts the time to UTC. JavaScript's dates only hold milliseconds, so the fraction is copied as text. */
function inUtc([, seconds = '', fraction = '', zone = '']: RegExpMatchArray): string {
  if (zone === 'Z') return `${seconds}${fraction}Z`;
  return `${new Date(`${seconds}${zone}`).toISOString().slice(0, 19)}${fraction}Z`;
}
