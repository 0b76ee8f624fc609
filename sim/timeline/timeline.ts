/**
 * The changes of a run, for people: one line for each change, one column for each host. watch.ts fills it,
 * and html.ts draws it as a page.
 */
import type { Millis } from '../../protocol/base/time.ts';

export const LINE_KINDS = [
  'fault',
  'command',
  'phase',
  'machine',
  'verdict',
  'claim',
  'container',
  'name',
  'message',
] as const;
export type LineKind = (typeof LINE_KINDS)[number];

export interface Line {
  /** since the start of the run, like all times in this file */
  atMs: Millis;
  /** null if it concerns the whole mesh */
  host: string | null;
  kind: LineKind;
  text: string;
}

/** The value of a track from `atMs` until its next step; null if there is none. */
export interface Step {
  atMs: Millis;
  value: string | null;
}

/** One thing over time: a machine, a link in one direction, a container, or one host's verdict on another. */
export interface Track {
  host: string;
  /** what the track is about: `h2` for a link or a verdict, `web.1 NAME` for a container */
  key: string;
  steps: Step[];
}

export interface Timeline {
  hosts: string[];
  endMs: Millis;
  lines: Line[];
  tracks: Map<LineKind | 'link', Map<string, Track>>;
}

export const createTimeline = (): Timeline => ({ hosts: [], endMs: 0, lines: [], tracks: new Map() });

export function trackOf(timeline: Timeline, kind: LineKind | 'link', host: string, key: string): Track {
  const all = timeline.tracks.getOrInsertComputed(kind, () => new Map());
  const id = `${host} ${key}`;
  return all.getOrInsertComputed(id, () => ({ host, key, steps: [] }));
}

export const tracksOf = (timeline: Timeline, kind: LineKind | 'link'): Track[] => [
  ...(timeline.tracks.get(kind)?.values() ?? []),
];

export const secondsOf = (ms: Millis): string => (ms / 1000).toFixed(2).padStart(8);

const MAX_COLUMN_WIDTH = 34;
const MIN_COLUMN_WIDTH = 14;
const TIME_WIDTH = 10;

/** A line has one entry, so it may run over the columns to its right. */
export function printTimeline({ hosts, lines }: Timeline, width = 120): string[] {
  const room = Math.floor((width - TIME_WIDTH) / Math.max(1, hosts.length));
  const column = Math.max(MIN_COLUMN_WIDTH, Math.min(MAX_COLUMN_WIDTH, room));
  const head = `${'seconds'.padStart(8)}  ${hosts.map((host) => host.padEnd(column)).join('')}`.trimEnd();
  const rule = `${'-'.repeat(8)}  ${hosts.map(() => `${'-'.repeat(column - 1)} `).join('')}`.trimEnd();
  const body = lines.map(({ atMs, host, text }) => {
    const at = host === null ? -1 : hosts.indexOf(host);
    const before = '.'.padEnd(column).repeat(Math.max(0, at));
    return `${secondsOf(atMs)}  ${at < 0 ? `== ${text}` : before + text}`;
  });
  return [head, rule, ...body];
}

/** Adds lines about the whole mesh, such as faults and commands, at their times. */
export function addLines(timeline: Timeline, lines: readonly Line[]): void {
  const all = [
    ...timeline.lines.map((line) => ({ line, first: 1 })),
    ...lines.map((line) => ({ line, first: 0 })),
  ];
  // A fault or command comes before its effects.
  all.sort((a, b) => a.line.atMs - b.line.atMs || a.first - b.first);
  timeline.lines = all.map(({ line }) => line);
}
