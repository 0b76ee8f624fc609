/**
 * Keeps this host's newest events in memory and in two files of bounded size, so that they outlive the agent.
 * No decision depends on events, so the files are not synced, and a full disk only loses some events.
 */
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { appendFile, mkdir, rename, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { tryOr } from '../../protocol/base/failures/try-or.ts';
import { hlcWall } from '../../protocol/base/time.ts';
import { integer, nullable, object, text } from '../../protocol/base/wire/shape.ts';
import type { MeshEvent } from '../../protocol/membership/verdict/mesh-event.ts';
import { queueDiskWrite } from '../base/background-writes.ts';
import type { Log } from '../base/system/log.ts';

export interface EventRing {
  add(event: MeshEvent): void;
  /** events since this moment (Unix ms), oldest first */
  since(sinceMs: number): MeshEvent[];
  /** calls the listener for each new event, until the returned function is called */
  onAdded(listener: (event: MeshEvent) => void): () => void;
  /** resolves once all events are in the file */
  close(): Promise<void>;
}

export interface EventRingLimits {
  /** events kept in memory and read back at the start */
  events: number;
  /** the file is rotated above this size; one older file is kept */
  fileBytes: number;
}

const BOUNDS: EventRingLimits = { events: 5_000, fileBytes: 2 * 1024 * 1024 };
const MAX_CHARACTERS = 2_000;

const name = nullable(text(500));
const shape = object({
  id: text(300),
  topic: name,
  stamp: integer(),
  kind: text(40),
  host: name,
  hostId: name,
  service: name,
  serviceId: name,
  task: name,
  from: name,
  by: name,
  caller: name,
  user: name,
  detail: nullable(text(MAX_CHARACTERS)),
  cause: nullable(text(MAX_CHARACTERS)),
  text: text(2 * MAX_CHARACTERS),
});

/** Checks one event from a file or from another host, which may be of a later version. Throws ShapeError. */
export const parseMeshEvent = (value: unknown): MeshEvent => shape(value, 'event');

export const compareEvents = (a: MeshEvent, b: MeshEvent): number =>
  a.stamp - b.stamp || (a.id < b.id ? -1 : 1);

export const eventsFolder = (dataDir: string): string => join(dataDir, 'events');

export const deleteEventFiles = (dataDir: string): void =>
  rmSync(eventsFolder(dataDir), { recursive: true, force: true });

/** Opens the ring; without a readable file it begins empty. Never throws. */
export function openEventRing(dataDir: string, log: Log, bounds: EventRingLimits = BOUNDS): EventRing {
  const file = join(eventsFolder(dataDir), 'events.jsonl');
  const older = `${file}.1`;
  const listeners = new Set<(event: MeshEvent) => void>();
  const held = new Map([older, file].flatMap(readEvents).map((event) => [event.id, event]));
  // Begin with a newline: the last agent may have died in the middle of a line, which would corrupt our first
  // event.
  let unwritten: string[] = ['\n'];
  let writing: Promise<void> | null = null;
  let isComplained = false;
  trim(held, bounds.events);

  async function writeOut(): Promise<void> {
    while (unwritten.length > 0) {
      const lines = unwritten.join('');
      unwritten = [];
      try {
        await queueDiskWrite(() => append(file, older, lines, bounds.fileBytes));
        isComplained = false;
      } catch (error) {
        if (!isComplained)
          log('warn', 'events cannot be written to disk: they will be lost when the agent stops', {
            file,
            reason: String(error),
          });
        isComplained = true;
      }
    }
    writing = null;
  }

  return {
    add(event) {
      // Several rows of one change may report the same event. The second report replaces the first if its
      // text differs.
      const known = held.get(event.id);
      if (known?.text === event.text || (known?.user && !event.user)) return;
      held.delete(event.id);
      held.set(event.id, event);
      trim(held, bounds.events);
      unwritten.push(`${JSON.stringify(event)}\n`);
      // Wait for the other events of this turn, so that all are written at once.
      writing ??= Promise.resolve().then(writeOut);
      for (const listener of listeners) listener(event);
    },
    since: (sinceMs) =>
      [...held.values()].filter(({ stamp }) => hlcWall(stamp) >= sinceMs).sort(compareEvents),
    onAdded(listener) {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
    close: async () => {
      await writing;
    },
  };
}

/** Drops the events that were added first. */
function trim(held: Map<string, MeshEvent>, most: number): void {
  for (const id of held.keys()) {
    if (held.size <= most) return;
    held.delete(id);
  }
}

async function append(file: string, older: string, lines: string, most: number): Promise<void> {
  const found = await stat(file).catch(() => null);
  if (!found) await mkdir(dirname(file), { recursive: true, mode: 0o700 });
  else if (found.size > most) await rename(file, older);
  await appendFile(file, lines, { mode: 0o600 });
}

/** Reads a file of events and skips lines that a crash cut off or that cannot be parsed. */
function readEvents(file: string): MeshEvent[] {
  if (!existsSync(file)) return [];
  return tryOr([], () => readFileSync(file, 'utf8').split('\n').flatMap(parse));
}

const parse = (line: string): MeshEvent[] =>
  tryOr([], () => (line === '' ? [] : [parseMeshEvent(JSON.parse(line))]));
