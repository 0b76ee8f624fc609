/** Lays events out on the time axis: columns of equal length, and the times during which a host was away. */
import type { EventInfo } from '../../../../../protocol/base/contract/api.ts';
import { toneOfEvent } from '../../../../base/words/event-tone.ts';

export interface Span {
  fromMs: number;
  toMs: number;
}

export interface Axis extends Span {
  /** length of a column, which has at most one mark in each lane */
  stepMs: number;
  ticks: number[];
}

export const MARKS = { bad: 'problem', asked: 'user action', good: 'working', plain: 'other' } as const;
export type Mark = keyof typeof MARKS;

const STEPS_S = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1_800, 3_600, 7_200, 10_800, 21_600, 43_200];
const DAY_MS = 86_400_000;
const MIN_MS = 60_000;
const COLUMN_PX = 14;
const TICK_PX = 90;

const roundStep = (leastMs: number): number =>
  STEPS_S.map((seconds) => seconds * 1_000).find((ms) => ms >= leastMs) ??
  Math.ceil(leastMs / DAY_MS) * DAY_MS;

/** Columns begin at round times of the browser's zone, so that marks keep their events while time passes. */
export function axisOf(firstMs: number, lastMs: number, widthPx: number): Axis {
  const lengthMs = Math.max(MIN_MS, lastMs - firstMs);
  const zoneMs = new Date(lastMs).getTimezoneOffset() * 60_000;
  const floor = (ms: number, step: number): number => Math.floor((ms - zoneMs) / step) * step + zoneMs;
  const stepMs = roundStep((lengthMs * COLUMN_PX) / widthPx);
  const tickMs = roundStep((lengthMs * TICK_PX) / widthPx);
  const fromMs = floor(lastMs - lengthMs, stepMs) - stepMs;
  const toMs = floor(lastMs, stepMs) + 2 * stepMs;
  const ticks: number[] = [];
  for (let at = floor(fromMs, tickMs) + tickMs; at < toMs; at += tickMs) ticks.push(at);
  return { fromMs, toMs, stepMs, ticks };
}

export const markOf = ({ kind, by }: EventInfo): Mark =>
  toneOfEvent(kind) === 'bad' ? 'bad' : by ? 'asked' : (toneOfEvent(kind) ?? 'plain');

/** Returns the lane of an event: the name of its host, or the empty name for an event of the whole mesh. */
export const laneOf = ({ host }: EventInfo): string => host ?? '';

export interface Column extends Span {
  /** the mark of the most important event */
  mark: Mark;
  events: EventInfo[];
}

export function columnsOf(events: readonly EventInfo[], { fromMs, stepMs }: Axis): Column[] {
  const groups = Map.groupBy(events, ({ at }) => Math.floor((Date.parse(at) - fromMs) / stepMs));
  return [...groups].map(([index, group]) => ({
    fromMs: fromMs + index * stepMs,
    toMs: fromMs + (index + 1) * stepMs,
    mark:
      (Object.keys(MARKS) as Mark[]).find((mark) => group.some((event) => markOf(event) === mark)) ?? 'plain',
    events: group,
  }));
}

const GOES = /^host\.(suspect|stalled|agent-down|failed)$/;
const RETURNS = /^host\.(back|joined|left|removed)$/;

/**
 * Finds the outages among the events of one host. An outage may have begun before the axis, and may still
 * last.
 */
export function outagesOf(events: readonly EventInfo[], axis: Span, isAwayNow: boolean): Span[] {
  const outages: Span[] = [];
  const changes = events.filter(({ kind }) => GOES.test(kind) || RETURNS.test(kind));
  const wasAway = changes[0] ? changes[0].kind === 'host.back' : isAwayNow;
  let fromMs = wasAway ? axis.fromMs : null;
  for (const { kind, at } of changes) {
    if (GOES.test(kind)) fromMs ??= Date.parse(at);
    else if (fromMs !== null) {
      outages.push({ fromMs, toMs: Date.parse(at) });
      fromMs = null;
    }
  }
  if (fromMs === null) return outages;
  if (isAwayNow) return [...outages, { fromMs, toMs: axis.toMs }];
  // Nobody records the return of a host if all hosts were down. Its next event shows that it was back.
  const goneMs = Date.parse(changes.at(-1)?.at ?? '');
  const next = events.find(
    ({ kind, at }) => /^task\.(started|healthy)$/.test(kind) && Date.parse(at) > goneMs,
  );
  return [...outages, { fromMs, toMs: next ? Date.parse(next.at) : goneMs }];
}
