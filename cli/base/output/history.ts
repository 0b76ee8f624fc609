/** The tables of `shoal top --since`: mean and peak usage of hosts and services, busiest first. */

import type {
  RequestSeries,
  UsageHistoryInfo,
  UsageSeries,
} from '../../../protocol/base/contract/history.ts';
import { formatBytes } from '../../../protocol/base/text/bytes.ts';
import { durationText } from '../../../protocol/base/text/duration-text.ts';
import { percent, summaryOf } from '../words/history.ts';
import { oneLine, type Style } from './output.ts';
import { table } from './table.ts';

const HEAD = ['cpu', 'peak', 'memory', 'peak', 'net in', 'net out', 'restarts', 'measured'];

const rate = (count: number): string => `${formatBytes(count)}/s`;

function cellsOf(usage: UsageSeries): string[] {
  const [cpu, memory] = [summaryOf(usage.cpuMille), summaryOf(usage.memoryBytes)];
  const rates = [usage.receivedBytesPerSecond, usage.sentBytesPerSecond].map(summaryOf);
  const measured = usage.cpuMille.filter((value, at) => (value ?? usage.memoryBytes[at]) !== null).length;
  return [
    ...(cpu ? [cpu.mean, cpu.peak].map(percent) : ['', '']),
    ...(memory ? [memory.mean, memory.peak].map(formatBytes) : ['', '']),
    ...rates.map((summary) => (summary ? rate(summary.mean) : '')),
    String(summaryOf(usage.restarts)?.sum ?? ''),
    `${measured}/${usage.cpuMille.length}`,
  ];
}

function tableOf(kind: string, rows: { name: string; usage: UsageSeries }[], style: Style): string {
  const cpuOf = (usage: UsageSeries): number => summaryOf(usage.cpuMille)?.mean ?? -1;
  const busiest = rows.toSorted((a, b) => cpuOf(b.usage) - cpuOf(a.usage) || (a.name < b.name ? -1 : 1));
  const cells = busiest.map(({ name, usage }) => [name, ...cellsOf(usage)]);
  return table([kind, ...HEAD], cells, style);
}

const DOMAIN_HEAD = ['domain', 'requests/min', 'peak', 'failed', 'mean time'];

function requestCells({ perMinute, failedPerMinute, meanMs }: RequestSeries): string[] {
  const all = summaryOf(perMinute);
  if (!all?.sum) return ['', '', '', ''];
  const ms = meanMs.reduce<number>((sum, one, at) => sum + (one ?? 0) * (perMinute[at] ?? 0), 0) / all.sum;
  const failed = (1_000 * (summaryOf(failedPerMinute)?.sum ?? 0)) / all.sum;
  return [all.mean.toFixed(1), all.peak.toFixed(1), percent(failed), `${Math.round(ms)} ms`];
}

export function drawHistory(history: UsageHistoryInfo, style: Style): string {
  const hosts = history.hosts.map(({ host, usage }) => ({ name: host, usage }));
  const services = history.services.map(({ service, usage }) => ({ name: service, usage }));
  const silence = ({ host, reason }: UsageHistoryInfo['silent'][number]): string => {
    const by = history.hosts.find((one) => one.host === host)?.seenBy;
    const seen = by ? `, and the host's own figures are those that ${by} recorded` : '';
    return `no metrics from ${host}: ${oneLine(reason)}; the figures for services do not include its tasks${seen}`;
  };
  const from = new Date(history.fromMs).toISOString().replace(/\.\d+/, '');
  const notes = [
    ...history.silent.map((one) => style.bad(silence(one))),
    ...history.faults.map(({ host, reason }) => style.bad(`${host}: ${oneLine(reason)}`)),
    style.dim(
      `averages since ${from}, in intervals of ${durationText(history.stepMs)}; a peak is the highest average of one interval`,
    ),
  ];
  return [
    ...(hosts.length > 0 ? [tableOf('host', hosts, style)] : []),
    services.length === 0 ? 'no service was measured in this period' : tableOf('service', services, style),
    ...(history.domains?.length
      ? [
          table(
            DOMAIN_HEAD,
            history.domains.map(({ domain, requests }) => [domain, ...requestCells(requests)]),
            style,
          ),
        ]
      : []),
    notes.join('\n'),
  ].join('\n\n');
}
