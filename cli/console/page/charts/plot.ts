/** Draws one chart with uPlot. This file is loaded with the first chart. */
import UPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import type { Figure } from './figures.ts';

export interface Drawing {
  figure: Figure;
  /** Unix time of each step in ms, then the values of each line */
  data: [number[], ...(number | null)[][]];
  /** called with the step under the pointer, or with null when the pointer leaves */
  onPoint(step: number | null): void;
}

const HEIGHT = 150;
/** opacity of the area below a line, appended to a colour of six hex digits */
const SHADE = '1f';
const DAY_MS = 86_400_000;

/** Draws into the element until the returned function is called. Follows its width and the colour scheme. */
export function plot(element: HTMLElement, drawing: Drawing): () => void {
  const chart = new UPlot(optionsOf(element, drawing), drawing.data, element);
  const sizes = new ResizeObserver(() => chart.setSize({ width: element.clientWidth, height: HEIGHT }));
  const scheme = matchMedia('(prefers-color-scheme: dark)');
  const redraw = (): void => chart.redraw();
  sizes.observe(element);
  scheme.addEventListener('change', redraw);
  return () => {
    sizes.disconnect();
    scheme.removeEventListener('change', redraw);
    chart.destroy();
  };
}

function optionsOf(element: HTMLElement, { figure, onPoint }: Drawing): UPlot.Options {
  const token = (name: string) => (): string => getComputedStyle(element).getPropertyValue(name).trim();
  const axis = { stroke: token('--muted'), font: `11px ${token('--font')()}`, ticks: { show: false } };
  const line = (at: number): UPlot.Series => {
    const stroke = token(figure.isCount ? '--warn' : at === 0 ? '--accent' : '--muted');
    if (figure.isCount)
      return {
        fill: stroke,
        width: 0,
        points: { show: false },
        paths: UPlot.paths.bars!({ size: [1, 12, 3] }),
      };
    const points = { show: true, size: 4, width: 0, fill: stroke, filter: alone };
    const fill = (): string => `${stroke()}${SHADE}`;
    return {
      stroke,
      width: 1.5,
      points,
      ...(at === 0 ? { fill } : { width: 1 }),
    };
  };
  return {
    width: element.clientWidth,
    height: HEIGHT,
    ms: 1,
    padding: [8, 14, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false }, points: { show: false }, sync: { key: 'usage' } },
    scales: { y: { range: (_chart, _least, most) => [0, Math.max(figure.least, (most ?? 0) * 1.1)] } },
    axes: [
      { ...axis, size: 28, gap: 9, space: 80, grid: { show: false }, values: timeLabels },
      {
        ...axis,
        size: 68,
        space: 28,
        incrs: figure.ticks,
        grid: { stroke: token('--line'), width: 1 },
        values: (_chart, values) => values.map((value) => figure.text(value).replace('.0 ', ' ')),
      },
    ],
    series: [{}, ...figure.lines.map((_, at) => line(at))],
    hooks: { setCursor: [({ cursor }) => onPoint(cursor.idx ?? null)] },
  };
}

/** Steps between two gaps get a dot, since a line needs two steps. */
const alone = ({ data }: UPlot, line: number): number[] => {
  const values = Array.from(data[line] ?? []);
  const isKnown = (at: number): boolean => typeof values[at] === 'number';
  return [...values.keys()].filter((at) => isKnown(at) && !isKnown(at - 1) && !isKnown(at + 1));
};

const timeLabels = (
  _chart: UPlot,
  times: number[],
  _axis: number,
  _space: number,
  stepMs: number,
): string[] =>
  times.map((time) => {
    const date = new Date(time);
    return stepMs >= DAY_MS || date.getHours() + date.getMinutes() === 0
      ? date.toLocaleDateString([], { month: 'short', day: 'numeric' })
      : date.toLocaleTimeString([], { hour: '2-digit', minute: '2-digit', hourCycle: 'h23' });
  });
