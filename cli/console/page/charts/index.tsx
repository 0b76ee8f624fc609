/** The past usage of a host or service: a choice of ranges, and its charts. */

import { computed } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';
import type { UsageHistoryInfo } from '../../../../protocol/base/contract/history.ts';
import { durationText } from '../../../../protocol/base/text/duration-text.ts';
import { address, changeQuery } from '../frame/links.ts';
import { Empty, Failed, Loading, Notice, useCall } from '../parts/index.ts';
import { Chart } from './chart.tsx';
import { FIGURES, REPLICAS, REQUEST_FIGURES } from './figures.ts';
import './charts.css';

const RANGES = [
  { label: '1 h', words: 'hour', hours: 1 },
  { label: '6 h', words: '6 hours', hours: 6 },
  { label: '24 h', words: '24 hours', hours: 24 },
  { label: '7 d', words: '7 days', hours: 168 },
  { label: '35 d', words: '35 days', hours: 840 },
] as const;

const chosen = computed(
  () => RANGES.find(({ hours }) => String(hours) === address.value.query.get('hours')) ?? RANGES[0],
);

type Subject = { host: string; service?: undefined } | { service: string; host?: undefined };

export const UsageCharts = (subject: Subject) => (
  <div class="usage">
    <fieldset class="ranges" aria-label="Range of the charts">
      {RANGES.map((range) => (
        <button
          key={range.label}
          type="button"
          title={`The last ${range.words}`}
          aria-pressed={range === chosen.value}
          onClick={() => changeQuery({ hours: range.hours })}
        >
          {range.label}
        </button>
      ))}
    </fieldset>
    <Charts key={`${subject.host}/${subject.service}/${chosen.value.hours}`} {...subject} />
  </div>
);

function Charts({ host, service }: Subject) {
  const { hours, words } = chosen.value;
  const [askedAt, setAskedAt] = useState(Date.now());
  useEffect(() => {
    const timer = setInterval(() => document.hidden || setAskedAt(Date.now()), hours === 1 ? 15_000 : 60_000);
    return () => clearInterval(timer);
  }, [hours]);
  const subject = host === undefined ? { service } : { host };
  const query = { ...subject, sinceMs: askedAt - hours * 3_600_000 };
  const answer = useCall('GET /history', { query });
  // The charts stay while their next figures load.
  const [data, setData] = useState<UsageHistoryInfo | undefined>(undefined);
  useEffect(() => answer.data && setData(answer.data), [answer.data]);
  if (answer.error) return <Failed error={answer.error} retry={() => setAskedAt(Date.now())} />;
  if (!data) return <Loading />;
  const { fromMs, stepMs } = data;
  const usage = (data.hosts[0] ?? data.services[0])?.usage;
  const isMeasured =
    usage && Object.values(usage).some((values) => values.some((value: unknown) => value !== null));
  const cores = host === undefined ? 'of one core' : 'of all cores';
  return (
    <>
      <span class="usage-note">
        {host === undefined ? 'All tasks together, in' : 'In'} intervals of {durationText(stepMs)}
      </span>
      <Gaps history={data} isHost={host !== undefined} />
      {isMeasured ? (
        <div class="charts">
          {(usage.replicas ? FIGURES.toSpliced(1, 0, REPLICAS) : FIGURES).map((figure, at) => (
            <Chart
              key={figure.title}
              figure={figure}
              usage={usage}
              fromMs={fromMs}
              stepMs={stepMs}
              range={words}
              unit={at === 0 ? cores : undefined}
            />
          ))}
          {data.domains?.flatMap(({ domain, requests }) =>
            REQUEST_FIGURES.map((figure) => (
              <Chart
                key={figure.title + domain}
                figure={figure}
                fromMs={fromMs}
                stepMs={stepMs}
                usage={requests}
                range={words}
                unit={domain}
              />
            )),
          )}
        </div>
      ) : (
        <Empty title={`No metrics in the last ${words}`}>
          Hosts measure every 15 seconds. Wait a moment, or choose a longer range.
        </Empty>
      )}
    </>
  );
}

/** Says which figures the charts lack, and why. */
function Gaps({
  history: { silent, faults, hosts },
  isHost,
}: {
  history: UsageHistoryInfo;
  isHost: boolean;
}) {
  const by = hosts[0]?.seenBy;
  const effect = isHost
    ? by
      ? ` The charts show the CPU and memory usage that it reported to ${by}.`
      : ''
    : ' The charts are missing the tasks that ran there.';
  const lines = [
    ...silent.map(({ host, reason }) => `No metrics from ${host}: ${reason}.`),
    ...faults.map(({ host, reason }) => `${host}: ${reason}.`),
  ];
  if (lines.length === 0) return null;
  const more = lines.length > 3 ? ` And ${lines.length - 3} more hosts.` : '';
  return (
    <Notice tone="warn">{lines.slice(0, 3).join(' ') + more + (silent.length > 0 ? effect : '')}</Notice>
  );
}
