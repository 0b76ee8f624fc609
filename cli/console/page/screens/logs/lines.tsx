/** Draws log lines. The view stays at the newest line until the reader scrolls up. */
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { Button, hueOf } from '../../parts/index.ts';
import { dayOf, isSameDay, timeOfDay } from '../streams/time.ts';
import type { Line } from './buffer.ts';

/** Lines that are drawn at first, and added by each press of the button. Many more make a flood slow. */
const PAGE = 400;
/** Scrolling pauses the view once it is this far from its end. */
const AWAY_PX = 8;

interface RowProps {
  line: Line;
  pattern: RegExp | null;
  beginsDay: boolean;
}

const marked = (text: string, pattern: RegExp | null): ComponentChildren =>
  pattern ? text.split(pattern).map((part, at) => (at % 2 ? <mark key={at}>{part}</mark> : part)) : text;

function rowOf({ line: { at, task, host, stream, text }, pattern, beginsDay }: RowProps) {
  return (
    <>
      {beginsDay && <div class="log-day">{dayOf(at)}</div>}
      <div class={`log-line ${stream}`}>
        <time dateTime={at} title={at}>
          {timeOfDay(at)}
        </time>
        <span class={`log-source ${hueOf(task)}`} title={`${task} on ${host}`}>
          {task} <span class="muted">{host}</span>
        </span>
        <span class="log-text">
          {stream !== 'stdout' && <span class="log-stream">{stream}</span>}
          {marked(text, pattern)}
        </span>
      </div>
    </>
  );
}

/** Preact skips a row that returns the same element again. */
const Row = (props: RowProps) => useMemo(() => rowOf(props), [props.line, props.pattern, props.beginsDay]);

interface LinesProps {
  lines: readonly Line[];
  pattern: RegExp | null;
  isPaused: boolean;
  onPause(): void;
}

export function Lines({ lines, pattern, isPaused, onPause }: LinesProps) {
  const box = useRef<HTMLDivElement>(null);
  /** distance from the top of the view to the end of the lines, which earlier lines must not change */
  const anchor = useRef<number | null>(null);
  const lastTop = useRef(0);
  const [pages, setPages] = useState(1);
  const shown = lines.slice(-PAGE * (isPaused ? pages : 1));
  useLayoutEffect(() => {
    const view = box.current;
    if (!view) return;
    if (!isPaused) setPages(1);
    if (!isPaused || anchor.current !== null) view.scrollTop = view.scrollHeight - (anchor.current ?? 0);
    anchor.current = null;
    lastTop.current = view.scrollTop;
  }, [lines, isPaused, pages]);
  const scrolled = ({ scrollTop, scrollHeight, clientHeight }: HTMLElement): void => {
    if (!isPaused && scrollTop < lastTop.current && scrollHeight - scrollTop - clientHeight > AWAY_PX)
      onPause();
  };
  const showEarlier = (): void => {
    anchor.current = box.current && box.current.scrollHeight - box.current.scrollTop;
    onPause();
    setPages(pages + 1);
  };
  const widest = Math.max(0, ...shown.map(({ task, host }) => task.length + host.length + 2));
  return (
    <div
      class="log-lines mono"
      role="log"
      aria-label="Log lines"
      aria-live="off"
      // biome-ignore lint/a11y/noNoninteractiveTabindex: a keyboard scrolls only the element that has the focus
      tabIndex={0}
      ref={box}
      style={{ '--source': `${widest}ch` }}
      onScroll={(event) => scrolled(event.currentTarget)}
    >
      {lines.length > shown.length && (
        <div class="log-earlier">
          <Button onClick={showEarlier}>Show earlier lines</Button>
        </div>
      )}
      {shown.map((line, at) => (
        <Row
          key={line.id}
          line={line}
          pattern={pattern}
          beginsDay={!isSameDay(line.at, shown[at - 1]?.at ?? Date.now())}
        />
      ))}
    </div>
  );
}
