/** The charts: their lines, units and summaries. */

import type { RequestSeries, UsageSeries } from '../../../../protocol/base/contract/history.ts';
import { formatBytes } from '../../../../protocol/base/text/bytes.ts';
import { percent, summaryOf } from '../../../base/words/history.ts';

export type Series = Partial<UsageSeries & RequestSeries>;

export interface Figure {
  title: string;
  lines: { key: keyof Series; label?: string }[];
  text(value: number): string;
  /** The axis reaches at least this value, so that noise does not look like load. */
  least: number;
  /** distances between the axis's ticks */
  ticks: number[];
  /** Counts are drawn as bars and summed; all else is a line with a mean. */
  isCount?: true;
}

const DECIMAL = Array.from({ length: 7 }, (_, power) => [1, 2, 5].map((step) => step * 10 ** power)).flat();
const BINARY = Array.from({ length: 50 }, (_, power) => 2 ** power);

export const FIGURES: Figure[] = [
  { title: 'CPU', lines: [{ key: 'cpuMille' }], text: percent, least: 10, ticks: DECIMAL },
  { title: 'Memory', lines: [{ key: 'memoryBytes' }], text: formatBytes, least: 2 ** 20, ticks: BINARY },
  {
    title: 'Network',
    lines: [
      { key: 'receivedBytesPerSecond', label: 'in' },
      { key: 'sentBytesPerSecond', label: 'out' },
    ],
    text: (value) => `${formatBytes(value)}/s`,
    least: 2 ** 10,
    ticks: BINARY,
  },
  { title: 'Restarts', lines: [{ key: 'restarts' }], text: String, least: 2, ticks: DECIMAL, isCount: true },
];

export const REPLICAS: Figure = {
  title: 'Replicas',
  lines: [{ key: 'replicas' }],
  text: (value) => String(Math.round(value * 10) / 10),
  least: 2,
  ticks: DECIMAL,
};

export const REQUEST_FIGURES: Figure[] = [
  {
    title: 'Requests',
    lines: [
      { key: 'perMinute', label: 'all' },
      { key: 'failedPerMinute', label: 'failed' },
    ],
    text: (value) => `${Math.round(value * 10) / 10}/min`,
    least: 10,
    ticks: DECIMAL,
  },
  {
    title: 'Response time',
    lines: [{ key: 'meanMs' }],
    text: (value) => `${Math.round(value)} ms`,
    least: 10,
    ticks: DECIMAL,
  },
];

/** Formats the sum or the mean of a line over the whole range. Null if nothing was measured. */
export function overallText({ text, isCount }: Figure, values: (number | null)[]): string | null {
  const summary = summaryOf(values);
  return summary && text(isCount ? summary.sum : summary.mean);
}

/** A chart in words, for screen readers. */
export function describeChart(figure: Figure, usage: Series, range: string): string {
  const lines = figure.lines.map(({ key, label }) => {
    const values = usage[key] ?? [];
    const summary = summaryOf(values);
    const name = label ? `${figure.title} ${label}` : figure.title;
    if (!summary) return `${name}: not measured.`;
    const known = values.filter((value) => value !== null);
    const [mean, peak, last] = [summary.mean, summary.peak, known.at(-1) ?? 0].map(figure.text);
    const amounts = figure.isCount ? `${summary.sum} in total` : `mean ${mean}, peak ${peak}, last ${last}`;
    return `${name}: ${amounts}; ${known.length} of ${values.length} intervals were measured.`;
  });
  return `Last ${range}. ${lines.join(' ')}`;
}
