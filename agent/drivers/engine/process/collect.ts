import { type FSWatcher, fstatSync, ftruncateSync, readFileSync, watch } from 'node:fs';
import { type FileHandle, open, rename, stat, writeFile } from 'node:fs/promises';
import { basename } from 'node:path';
import pLimit from 'p-limit';
import { type LinePiece, type LineSplitter, lineSplitter } from '../lines.ts';
import { processFilePaths } from './state.ts';

type StreamName = 'stdout' | 'stderr';
const STREAMS: StreamName[] = ['stdout', 'stderr'];

/** A log of this size is rotated. One older file is kept. */
const LOG_BYTES = 8 * 1024 * 1024;
/** Raw output of this size is deleted once it is in the log and nothing new has come for a while. */
const RAW_BYTES = 4 * 1024 * 1024;
/**
 * How long the process must have been idle. Output that it writes while the file is truncated would be lost.
 */
const PAUSE_MS = 40;
/**
 * At this size the raw output is deleted even if the process is still writing, and a few lines may be lost.
 */
const MAX_RAW_BYTES = 256 * 1024 * 1024;
const CHUNK_BYTES = 256 * 1024;
const CHUNKS_AT_ONCE = 16;
/** If the system cannot watch folders, look at them this often. */
const UNWATCHED_MS = 1_000;

/**
 * Turns a container's raw output into its log, with lines `MS o TEXT` or `MS e TEXT` (`O` and `E` if the line
 * goes on). Processes write to files, so that a dead or slow agent never blocks them. A line's timestamp is
 * the file's modification time.
 */
export interface OutputCollector {
  /** adds to the log what was written so far */
  collect(): Promise<void>;
  /** like `collect`, but includes an unfinished last line; call it only after the process has ended */
  finish(): Promise<void>;
  /** runs a task while nothing is added to the log */
  exclusive<T>(task: () => Promise<T>): Promise<T>;
  /** how often the log was rotated */
  generation(): number;
  finished(): boolean;
  /** resolves when the log grows, or at the end */
  appended(): Promise<void>;
  close(): void;
}

interface Source {
  name: StreamName;
  file: string;
  /** bytes read so far, including the unfinished line */
  read: number;
  splitter: LineSplitter;
}

/** `ended` is called when the wrapper shell writes to the status file, as it does when the process exits. */
export function collectOutput(folder: string, collectMs: number, ended: () => void): OutputCollector {
  const files = processFilePaths(folder);
  const offsets = readOffsets(files.offsets);
  const sources = STREAMS.map(
    (name): Source => ({ name, file: files[name], read: offsets[name], splitter: lineSplitter() }),
  );
  const exclusive = pLimit(1);
  let timer: NodeJS.Timeout | null = null;
  let generation = 0;
  let finished = false;
  let bell = Promise.withResolvers<void>();
  const stopWatching = watchFolder(files.raw, (file) => {
    if (file === basename(files.status)) ended();
    schedule();
  });

  function schedule(): void {
    timer ??= setTimeout(() => void collect().catch(() => undefined), collectMs);
  }

  function ring(): void {
    bell.resolve();
    bell = Promise.withResolvers<void>();
  }

  async function frameAll(last: boolean): Promise<void> {
    for (let more = true; more;) {
      const rounds = [];
      for (const source of sources) rounds.push(await frame(source, files.log, last));
      if (rounds.some(({ any }) => any)) await noteProgress();
      more = rounds.some((round) => round.more);
      // Other tasks are waiting in the queue, so collect the rest in a later round.
      if (more && !last) return schedule();
    }
  }

  async function noteProgress(): Promise<void> {
    await writeFile(files.offsets, JSON.stringify(Object.fromEntries(sources.map(offsetOf))));
    if ((await stat(files.log)).size > LOG_BYTES) {
      await rename(files.log, files.olderLog);
      generation += 1;
    }
    ring();
  }

  async function collect(): Promise<void> {
    if (timer) clearTimeout(timer);
    timer = null;
    if (!finished) await exclusive(() => frameAll(false));
  }

  async function finish(): Promise<void> {
    stopWatching();
    if (timer) clearTimeout(timer);
    await exclusive(async () => {
      if (!finished) await frameAll(true);
      finished = true;
    }).finally(() => {
      finished = true;
      ring();
    });
  }

  return {
    collect,
    finish,
    exclusive,
    generation: () => generation,
    finished: () => finished,
    appended: () => bell.promise,
    close() {
      stopWatching();
      if (timer) clearTimeout(timer);
      finished = true;
      ring();
    },
  };
}

const offsetOf = ({ name, read, splitter }: Source): [StreamName, number] => [
  name,
  read - splitter.pendingBytes(),
];

/** Adds new lines of one stream to the log. Returns whether there were any, and whether more is left. */
async function frame(source: Source, log: string, last: boolean): Promise<{ any: boolean; more: boolean }> {
  const raw = await open(source.file, 'r+').catch(() => null);
  if (!raw) return { any: false, more: false };
  try {
    const { size, mtimeMs } = await raw.stat();
    if (size < source.read) restart(source);
    let any = false;
    for (let chunks = 0; chunks < CHUNKS_AT_ONCE; chunks += 1) {
      const chunk = await readLogChunk(raw, source.read);
      source.read += chunk.length;
      const lines = chunk.length > 0 ? source.splitter.push(chunk) : last ? source.splitter.end() : [];
      any = (await append(log, source, lines, mtimeMs)) || any;
      if (chunk.length > 0) continue;
      dropFramed(raw, source);
      return { any, more: false };
    }
    return { any, more: true };
  } finally {
    await raw.close();
  }
}

/**
 * Empties a raw file that is completely in the log. It is synchronous because the process may write at any
 * time.
 */
function dropFramed(raw: FileHandle, source: Source): void {
  if (source.read < RAW_BYTES || source.splitter.pendingBytes() > 0) return;
  const { size, mtimeMs } = fstatSync(raw.fd);
  const isQuiet = size === source.read && Date.now() - mtimeMs >= PAUSE_MS;
  if (!isQuiet && source.read < MAX_RAW_BYTES) return;
  ftruncateSync(raw.fd);
  restart(source);
}

function restart(source: Source): void {
  source.read = 0;
  source.splitter = lineSplitter();
}

/** Allocates no more than the file has, since thousands of short logs may be read at once. */
export async function readLogChunk(file: FileHandle, position: number): Promise<Buffer> {
  const bytes = Math.min(CHUNK_BYTES, fstatSync(file.fd).size - position);
  if (bytes <= 0) return Buffer.alloc(0);
  const { buffer, bytesRead } = await file.read(Buffer.alloc(bytes), 0, bytes, position);
  return buffer.subarray(0, bytesRead);
}

async function append(log: string, { name }: Source, lines: LinePiece[], atMs: number): Promise<boolean> {
  if (lines.length === 0) return false;
  const letter = name === 'stdout' ? 'o' : 'e';
  const textOf = ({ line, isPartial }: LinePiece): string =>
    `${Math.floor(atMs)} ${isPartial ? letter.toUpperCase() : letter} ${line}\n`;
  await writeFile(log, lines.map(textOf).join(''), { flag: 'a', mode: 0o600 });
  return true;
}

function readOffsets(file: string): Record<StreamName, number> {
  try {
    const { stdout, stderr }: Record<string, unknown> = JSON.parse(readFileSync(file, 'utf8'));
    return { stdout: Number(stdout ?? 0), stderr: Number(stderr ?? 0) };
  } catch {
    return { stdout: 0, stderr: 0 };
  }
}

function watchFolder(folder: string, changed: (file: string | null) => void): () => void {
  let watcher: FSWatcher | null = null;
  let timer: NodeJS.Timeout | null = null;
  const look = () => {
    timer ??= setInterval(() => changed(null), UNWATCHED_MS).unref();
  };
  try {
    watcher = watch(folder, { persistent: false }, (_, file) => changed(file));
    watcher.on('error', look);
  } catch {
    look();
  }
  changed(null);
  return () => {
    watcher?.close();
    if (timer) clearInterval(timer);
  };
}
