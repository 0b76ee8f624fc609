/** Reads merged logs from the mesh into a buffer. */
import { useEffect, useState } from 'preact/hooks';
import type { LogLine } from '../../../../../protocol/base/contract/api.ts';
import { stream } from '../../connection/index.ts';
import { keepOpen, type Reading } from '../streams/keep-open.ts';
import { periodMs } from '../streams/time.ts';
import { type BufferedLines, logBuffer, MAX_LINES } from './buffer.ts';
import { patternOf } from './plain.ts';

/** Names as `shoal logs` takes them, separated by commas, or the agent or proxy of a host. */
export type LogSource = string | { host: string; proxy: boolean };

export interface LogFilter {
  search: string;
  /** a period such as `1h`; empty: the last lines of each task */
  since: string;
  /** only tasks that have ended */
  isEnded: boolean;
  /** the search reads all lines of the period, and only matches are kept */
  isDeep: boolean;
}

/** Lines of each task that are read at first, unless a period is chosen. */
export const FIRST_LINES = 200;
/** Lines of each task that are read again after an interruption, to find the line at which it began. */
const AGAIN_LINES = 2_000;

export function useLogs(of: LogSource, { search, since, isEnded, isDeep }: LogFilter) {
  const [read, setRead] = useState<BufferedLines & { reading: Reading }>({
    lines: [],
    dropped: 0,
    reading: { is: 'opening' },
  });
  const only = isDeep ? search : '';
  useEffect(() => {
    const buffer = logBuffer(patternOf(only));
    const period = periodMs(since);
    const sinceMs = period === null ? undefined : Math.max(0, Date.now() - period);
    let hasLines = false;
    const tail = (): number | undefined => {
      if (only !== '') return undefined;
      if (period !== null) return MAX_LINES;
      return hasLines ? AGAIN_LINES : FIRST_LINES;
    };
    return keepOpen<LogLine>({
      open(handlers) {
        buffer.reopen();
        if (typeof of !== 'string')
          return stream(
            'GET /host-logs',
            { query: { ...of, follow: true, tail: tail(), sinceMs } },
            handlers,
          );
        const query = { follow: !isEnded, previous: isEnded, tail: tail(), sinceMs };
        return stream('GET /services/:service/logs', { params: { service: of }, query }, handlers);
      },
      line(line) {
        hasLines = true;
        buffer.add(line);
      },
      draw: (reading) => setRead({ ...buffer.take(), reading }),
    });
  }, [JSON.stringify(of), only, since, isEnded]);
  return read;
}
