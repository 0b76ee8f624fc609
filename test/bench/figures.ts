/** Collects samples and prints one line for each figure: `name median unit min max n`. */

export interface Figures {
  /** `never`: the event did not happen within its limit. */
  add(name: string, unit: string, value: number | 'never'): void;
  /** NaN if the figure has no samples, or if its median is `never` */
  median(name: string): number;
  lines(): string[];
}

interface Figure {
  unit: string;
  values: (number | 'never')[];
}

export function createFigures(): Figures {
  const figures = new Map<string, Figure>();
  return {
    add: (name, unit, value) => {
      const figure = figures.get(name) ?? { unit, values: [] };
      figures.set(name, figure);
      figure.values.push(value);
    },
    median: (name) => Number(median(figures.get(name)?.values ?? [])),
    lines: () => [...figures].map(([name, figure]) => line(name, figure)),
  };
}

export const secondsSince = (from: number): number => (performance.now() - from) / 1000;

/**
 * Returns the median. Of an even number it takes the lower middle value, which was really measured. `never`
 * counts as highest.
 */
function median(values: readonly (number | 'never')[]): number | 'never' {
  const sorted = values.toSorted((a, b) => order(a) - order(b));
  return sorted[Math.ceil(sorted.length / 2) - 1] ?? 'never';
}

const order = (value: number | 'never'): number => (value === 'never' ? Number.POSITIVE_INFINITY : value);

function line(name: string, { unit, values }: Figure): string {
  const sorted = values.toSorted((a, b) => order(a) - order(b));
  const [min = 'never', max = 'never'] = [sorted[0], sorted.at(-1)];
  return `${name} ${text(median(values))} ${unit} ${text(min)} ${text(max)} ${values.length}`;
}

function text(value: number | 'never'): string {
  if (value === 'never') return value;
  return value >= 100 ? value.toFixed(0) : value.toFixed(value >= 10 ? 1 : 3);
}
