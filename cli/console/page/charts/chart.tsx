/** One chart with its heading. The heading shows the mean, or the step under the pointer. */
import { useEffect, useRef, useState } from 'preact/hooks';
import { Failed } from '../parts/index.ts';
import { describeChart, type Figure, overallText, type Series } from './figures.ts';

interface Props {
  figure: Figure;
  usage: Series;
  fromMs: number;
  stepMs: number;
  /** `1 hour` */
  range: string;
  /** `of all cores` */
  unit: string | undefined;
}

const timeText = (ms: number): string =>
  new Date(ms).toLocaleString([], {
    month: 'short',
    day: 'numeric',
    hour: '2-digit',
    minute: '2-digit',
    hourCycle: 'h23',
  });

export function Chart({ figure, usage, fromMs, stepMs, range, unit }: Props) {
  const element = useRef<HTMLDivElement>(null);
  const [step, setStep] = useState<number | null>(null);
  const [error, setError] = useState<unknown>(null);
  const isMeasured = figure.lines.some(({ key }) => overallText(figure, usage[key] ?? []) !== null);
  useEffect(() => {
    if (!isMeasured) return undefined;
    let [erase, isOver] = [(): void => undefined, false];
    const times = (usage.cpuMille ?? usage.perMinute ?? []).map((_, at) => fromMs + at * stepMs);
    const lines = figure.lines.map(({ key }) =>
      (usage[key] ?? []).map((value) => (figure.isCount ? value || null : value)),
    );
    import('./plot.ts').then(({ plot }) => {
      if (!isOver && element.current)
        erase = plot(element.current, { figure, data: [times, ...lines], onPoint: setStep });
    }, setError);
    return () => {
      isOver = true;
      erase();
      setStep(null);
    };
  }, [figure, usage, fromMs, stepMs, isMeasured]);
  const textOf = (values: (number | null)[]): string => {
    if (step === null) return overallText(figure, values) ?? '–';
    const value = values[step] ?? null;
    return value === null ? 'not measured' : figure.text(value);
  };
  const when = step === null ? (figure.isCount ? 'in total' : 'mean') : timeText(fromMs + step * stepMs);
  return (
    <figure class="chart">
      <figcaption>
        <span class="chart-title">
          {figure.title} {unit && <small>{unit}</small>}
        </span>
        {isMeasured && (
          <span class="chart-values" aria-hidden="true">
            <small>{when}</small>
            {figure.lines.map(({ key, label }, at) => (
              <span key={key}>
                {label && <small class={`chart-key ${at === 0 ? 'in' : 'out'}`}>{label}</small>}{' '}
                {textOf(usage[key] ?? [])}
              </span>
            ))}
          </span>
        )}
      </figcaption>
      {error !== null && <Failed error={error} />}
      {isMeasured ? (
        <div
          key="plot"
          class="chart-plot"
          ref={element}
          role="img"
          aria-label={describeChart(figure, usage, range)}
        />
      ) : (
        <p class="chart-none">Not measured in this period</p>
      )}
    </figure>
  );
}
