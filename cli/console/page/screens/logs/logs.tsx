/** Merged logs with their search and controls, for the logs screen and for the page of a service. */

import { useMemo, useState } from 'preact/hooks';
import { freshness } from '../../connection/index.ts';
import { address, changeQuery } from '../../frame/links.ts';
import { Button, count, Empty, Failed, Loading, Notice } from '../../parts/index.ts';
import { Choice, PauseButton, ReadingStatus, SearchField } from '../streams/controls.tsx';
import type { Reading } from '../streams/keep-open.ts';
import { PERIODS, periodMs } from '../streams/time.ts';
import { type BufferedLines, type Line, MAX_LINES } from './buffer.ts';
import { Lines } from './lines.tsx';
import { patternOf } from './plain.ts';
import { FIRST_LINES, type LogFilter, type LogSource, useLogs } from './read.ts';
import './logs.css';

interface ViewProps {
  of: LogSource;
  filter: LogFilter;
  onFilter(filter: LogFilter): void;
}

/** Returns the filter that the address holds. */
export function filterInAddress(): LogFilter {
  const { query } = address.value;
  const search = query.get('q') ?? '';
  return {
    search,
    since: query.get('since') ?? '',
    isEnded: query.has('ended'),
    isDeep: query.has('older') && search !== '',
  };
}

export const queryOf = ({ search, since, isEnded, isDeep }: LogFilter) => ({
  q: search,
  since,
  ended: isEnded,
  older: isDeep,
});

export const Logs = ({ of }: Pick<ViewProps, 'of'>) => (
  <LogView of={of} filter={filterInAddress()} onFilter={(filter) => changeQuery(queryOf(filter))} />
);

function LogView({ of, filter, onFilter }: ViewProps) {
  const { reading, ...latest } = useLogs(of, filter);
  const { search, since, isEnded, isDeep } = filter;
  const source = JSON.stringify([of, since, isEnded, isDeep && search]);
  const [held, setHeld] = useState<(BufferedLines & { source: string }) | null>(null);
  if (held && held.source !== source) setHeld(null);
  const hasTasks = typeof of === 'string';
  const isPaused = held !== null;
  const kept = held ?? latest;
  const pattern = useMemo(() => patternOf(search), [search]);
  const lines = useMemo(
    () => (pattern && !isDeep ? kept.lines.filter((line) => isFound(line, pattern)) : kept.lines),
    [kept.lines, pattern, isDeep],
  );
  const pause = (): void => setHeld(held ?? { ...latest, source });
  const waiting = totalOf(latest) - totalOf(kept);
  return (
    <div class="logs">
      <Filters of={of} filter={filter} onFilter={onFilter} />
      {(hasTasks || reading.is === 'broken') && (
        <Missing reading={reading} hasLines={kept.lines.length > 0} />
      )}
      <div class="log-box">
        {lines.length > 0 ? (
          <Lines lines={lines} pattern={pattern} isPaused={isPaused} onPause={pause} />
        ) : (
          <div class="log-nothing">
            <Nothing hasTasks={hasTasks} reading={reading} filter={filter} />
          </div>
        )}
        <div class="log-foot">
          <ReadingStatus reading={reading} isPaused={isPaused} />
          <span class="log-count muted">
            {summaryOf(kept, lines, filter)}
            {waiting > 0 && ` · ${count(waiting, 'new line')}`}
          </span>
          {pattern && !isDeep && (
            <Button onClick={() => onFilter({ ...filter, isDeep: true })}>Search older lines too</Button>
          )}
          {(reading.is !== 'ended' || waiting > 0) && (
            <PauseButton isPaused={isPaused} onClick={isPaused ? () => setHeld(null) : pause} />
          )}
        </div>
      </div>
    </div>
  );
}

const totalOf = ({ lines, dropped }: BufferedLines): number => lines.length + dropped;

/** Remarks of shoal pass every search, since they say that lines are missing. */
const isFound = ({ stream, text }: Line, pattern: RegExp): boolean =>
  stream === 'shoal' || pattern.test(text);

function summaryOf(
  kept: BufferedLines,
  shown: readonly Line[],
  { search, since, isDeep }: LogFilter,
): string {
  const written = (lines: readonly Line[]): number => lines.filter(({ stream }) => stream !== 'shoal').length;
  const all = count(written(kept.lines), isDeep ? 'matching line' : 'line');
  const found = search === '' || isDeep ? all : `${written(shown)} of ${all}`;
  if (kept.dropped > 0) return `${found} · ${count(kept.dropped, 'older line')} dropped`;
  if (isDeep) return `${found} so far`;
  const tail = periodMs(since) === null ? FIRST_LINES : MAX_LINES;
  return kept.lines.length < tail ? found : `${found} · initially loaded the last ${tail} lines of each log`;
}

const Filters = ({ of, filter, onFilter }: ViewProps) => (
  <div class="filters">
    <SearchField
      label="Search the lines"
      value={filter.search}
      onChange={(search) => onFilter({ ...filter, search, isDeep: false })}
    />
    <Choice
      label="Period"
      value={filter.since}
      options={[['', 'Latest lines'], ...PERIODS]}
      onChange={(since) => onFilter({ ...filter, since })}
    />
    {typeof of === 'string' && (
      <Choice
        label="Tasks"
        value={filter.isEnded ? 'ended' : ''}
        options={[
          ['', 'All tasks'],
          ['ended', 'Exited tasks'],
        ]}
        onChange={(tasks) => onFilter({ ...filter, isEnded: tasks === 'ended' })}
      />
    )}
  </div>
);

function Missing({ reading, hasLines }: { reading: Reading; hasLines: boolean }) {
  if (reading.is === 'broken' && hasLines)
    return (
      <Notice tone="warn">
        New lines are not arriving: {reading.error.message}. The console keeps retrying.
      </Notice>
    );
  const silent = freshness.value?.silent ?? [];
  if (silent.length === 0) return null;
  return (
    <Notice tone="warn">
      No answer from {silent.join(', ')}: lines that were written there may be missing.
    </Notice>
  );
}

function Nothing({ reading, filter, hasTasks }: { reading: Reading; filter: LogFilter; hasTasks: boolean }) {
  if (reading.is === 'opening') return <Loading />;
  if (reading.is === 'broken') return <Failed error={reading.error} />;
  if (filter.search !== '')
    return (
      <Empty title="No line matches">
        {filter.isDeep ? 'Matches appear here as the logs are read.' : 'Only the loaded lines were searched.'}
      </Empty>
    );
  if (filter.isEnded)
    return <Empty title="No output from exited tasks">Choose all tasks to see those that are running.</Empty>;
  return (
    <Empty title="No output yet">
      Lines appear here as soon as{' '}
      {hasTasks ? 'a task writes to its standard output or error' : 'they are logged'}.
    </Empty>
  );
}
