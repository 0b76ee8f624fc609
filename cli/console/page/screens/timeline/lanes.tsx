/** Draws one lane for each host, with marks for its events. The list below has the same events as text. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { EventInfo } from '../../../../../protocol/base/contract/api.ts';
import { mesh } from '../../connection/index.ts';
import { compareNames, count, links } from '../../parts/index.ts';
import { dayOf, timeOfDay } from '../streams/time.ts';
import { type Axis, axisOf, type Column, columnsOf, laneOf, MARKS, outagesOf, type Span } from './layout.ts';

/** One mark that was pressed: the list shows only its events. */
export interface Picked extends Span {
  lane: string;
}

interface LanesProps {
  /** all events of the period, oldest first */
  all: readonly EventInfo[];
  /** the events that pass the filters */
  shown: readonly EventInfo[];
  nowMs: number;
  picked: Picked | null;
  onPick(picked: Picked | null): void;
}

const MAX_IN_TITLE = 5;

const share = (ms: number, { fromMs, toMs }: Span): number => (100 * (ms - fromMs)) / (toMs - fromMs);
const placed = (span: Span, axis: Span) => ({
  left: `${share(span.fromMs, axis)}%`,
  right: `${100 - share(span.toMs, axis)}%`,
});

function tickText(ms: number, { ticks: [first = 0, second = 0] }: Axis): string {
  const time = timeOfDay(ms);
  if (time === '00:00:00') return dayOf(ms);
  return second - first < 60_000 ? time : time.slice(0, 5);
}

function titleOf({ events }: Column): string {
  const lines = events.slice(0, MAX_IN_TITLE).map(({ at, text }) => `${timeOfDay(at)} ${text}`);
  const more = events.length - lines.length;
  return [...lines, ...(more > 0 ? [`and ${count(more, 'other event')}`] : [])].join('\n');
}

function useWidth() {
  const ref = useRef<HTMLDivElement>(null);
  const [width, setWidth] = useState(600);
  useLayoutEffect(() => {
    const sizes = new ResizeObserver(([entry]) => setWidth(Math.max(100, entry?.contentRect.width ?? 0)));
    if (ref.current) sizes.observe(ref.current);
    return () => sizes.disconnect();
  }, []);
  return { ref, width };
}

export function Lanes({ all, shown, nowMs, picked, onPick }: LanesProps) {
  const { ref, width } = useWidth();
  const timeOf = (event: EventInfo | undefined): number => (event ? Date.parse(event.at) : nowMs);
  const axis = axisOf(timeOf(all[0]), Math.max(nowMs, timeOf(all.at(-1))), width);
  const hosts = new Map(
    mesh.value?.hosts.flatMap(({ name, state }) => (state === 'left' ? [] : [[name, state]])),
  );
  const [allBy, shownBy] = [Map.groupBy(all, laneOf), Map.groupBy(shown, laneOf)];
  const names = [...new Set(['', ...hosts.keys(), ...allBy.keys()])];
  names.sort(compareNames);
  const isAway = (lane: string): boolean => !['alive', 'unknown'].includes(hosts.get(lane) ?? 'alive');
  return (
    <div class="lanes">
      <div class="lane lane-axis" aria-hidden="true">
        <span />
        <div class="lane-track" ref={ref}>
          {axis.ticks.map((ms) => (
            <span
              key={ms}
              style={{ left: `${share(ms, axis)}%` }}
              hidden={Math.abs(share(ms, axis) - 50) > 50 - 2_800 / width}
            >
              {tickText(ms, axis)}
            </span>
          ))}
        </div>
      </div>
      {names.map((lane) => (
        <div key={lane} class="lane" data-lane={lane}>
          {hosts.has(lane) ? (
            <a href={links.host(lane)}>{lane}</a>
          ) : (
            <span class="muted">{lane || 'Mesh'}</span>
          )}
          <div class="lane-track">
            {axis.ticks.map((ms) => (
              <i key={ms} class="lane-tick" style={{ left: `${share(ms, axis)}%` }} />
            ))}
            {outagesOf(allBy.get(lane) ?? [], axis, isAway(lane)).map((span) => (
              <i key={span.fromMs} class="outage" style={placed(span, axis)} />
            ))}
            {columnsOf(shownBy.get(lane) ?? [], axis).map((column) => {
              const { fromMs, toMs, mark } = column;
              const isPicked = picked?.lane === lane && picked.fromMs === fromMs;
              return (
                <button
                  key={fromMs}
                  type="button"
                  tabIndex={-1}
                  title={titleOf(column)}
                  aria-pressed={isPicked}
                  style={{ left: `${share((fromMs + toMs) / 2, axis)}%` }}
                  onClick={() => onPick(isPicked ? null : { lane, fromMs, toMs })}
                >
                  <i class={`event-mark is-${mark}`} />
                </button>
              );
            })}
          </div>
        </div>
      ))}
    </div>
  );
}

export const Legend = () => (
  <div class="lane-legend muted">
    {Object.entries(MARKS).map(([mark, word]) => (
      <span key={mark}>
        <i class={`event-mark is-${mark}`} /> {word}
      </span>
    ))}
    <span>
      <i class="outage" /> host unreachable
    </span>
  </div>
);
