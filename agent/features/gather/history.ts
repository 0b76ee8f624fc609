/** Collects past usage from the hosts, and adds up the tasks of each service. */

import type {
  RequestSeries,
  UsageHistoryInfo,
  UsageSeries,
} from '../../../protocol/base/contract/history.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { hostName } from '../../../protocol/membership/verdict/view.ts';
import { domainsOf } from '../../../protocol/network/domains/routes.ts';
import { type AskContext, askHosts, hostsNotLeft } from '../../between/calls/ask-hosts.ts';
import { remoteUsageHistory } from '../history/call.ts';
import {
  DOMAIN_USAGE_PREFIX,
  HOST_USAGE_KEY,
  PEER_USAGE_PREFIX,
  REPLICAS_USAGE_PREFIX,
  SERVICE_USAGE_PREFIX,
} from '../history/names.ts';
import type { UsageHistory } from '../history/open.ts';
import { sumPointsOfHosts, type UsagePoint } from '../history/point.ts';
import { type UsageRange, usageRangeTimes } from '../history/range.ts';

export interface UsageHistoryContext extends AskContext {
  history: Pick<UsageHistory, 'read'>;
}

/** Timeout for a host's answer. The result names the hosts that are left out. */
const GATHER_MS = 4_000;

type Points = (UsagePoint | null)[];

/** With neither `service` nor `host`, the answer has all hosts and services. */
export async function gatherUsageHistory(
  member: UsageHistoryContext,
  range: UsageRange,
  { service, host }: { service: string | undefined; host: HostId | undefined },
): Promise<UsageHistoryInfo> {
  const nameOf = (id: HostId): string => member.loop.read((state) => hostName(state, id));
  const domains = member.loop
    .read(domainsOf)
    .filter(
      ({ routes }) =>
        host === undefined && routes.some((route) => (service ?? route.service.name) === route.service.name),
    )
    .map(({ name }) => name);
  const names =
    service !== undefined
      ? [
          SERVICE_USAGE_PREFIX + service,
          REPLICAS_USAGE_PREFIX + service,
          ...domains.map((name) => DOMAIN_USAGE_PREFIX + name),
        ]
      : host !== undefined
        ? [HOST_USAGE_KEY]
        : null;
  const { answers, silent } = await ask(member, host ? [host] : hostsNotLeft(member), range, names);
  const services = new Map<string, Map<HostId, Points>>();
  for (const { host: id, series } of answers)
    for (const [name, points] of series)
      if (name.startsWith(SERVICE_USAGE_PREFIX))
        services.set(name, (services.get(name) ?? new Map()).set(id, points));

  async function hosts(): Promise<UsageHistoryInfo['hosts']> {
    const own = answers.map(({ host: id, series }) => ({
      id,
      by: null,
      points: series.get(HOST_USAGE_KEY) ?? [],
    }));
    const lost = silent.map((one) => one.host);
    return [...own, ...(await seenByOthers(member, lost, range))].map(({ id, by, points }) => {
      const usage = seriesOf([points], range);
      // Heartbeats do not tell of restarts.
      if (by) usage.restarts.fill(null);
      return { host: nameOf(id), hostId: id, seenBy: by && nameOf(by), usage };
    });
  }

  function replicaSeries(name: string): Pick<UsageSeries, 'replicas'> {
    const parts = answers.map(({ series }) => series.get(REPLICAS_USAGE_PREFIX + name) ?? []);
    if (!parts.flat().some(Boolean)) return {};
    return {
      replicas: sumsOf(parts, range).map((sum) => sum && Math.round(10 * (sum.figures[0] ?? 0)) / 10),
    };
  }

  return {
    ...usageRangeTimes(range),
    hosts: service === undefined ? await hosts() : [],
    services: [...services].map(([name, parts]) => ({
      service: name.slice(SERVICE_USAGE_PREFIX.length),
      hosts: [...parts.keys()].map(nameOf).sort(),
      usage: {
        ...seriesOf([...parts.values()], range),
        ...replicaSeries(name.slice(SERVICE_USAGE_PREFIX.length)),
      },
    })),
    ...(domains.length > 0 && {
      domains: domains.map((domain) => ({
        domain,
        requests: requestsOf(
          answers.map(({ series }) => series.get(DOMAIN_USAGE_PREFIX + domain) ?? []),
          range,
        ),
      })),
    }),
    silent: silent.map((one) => ({ host: nameOf(one.host), reason: one.reason })),
    faults: answers.flatMap((one) => (one.fault ? [{ host: nameOf(one.host), reason: one.fault }] : [])),
  };
}

async function ask(member: UsageHistoryContext, hosts: HostId[], range: UsageRange, names: string[] | null) {
  const asked = await askHosts(member, hosts, GATHER_MS, {
    here: () => member.history.read(range, names),
    there: (stream, peer) => remoteUsageHistory(stream, { range, names }, peer),
  });
  return {
    answers: asked.flatMap((one) => ('answer' in one ? [{ host: one.host, ...one.answer }] : [])),
    silent: asked.filter((one) => 'reason' in one),
  };
}

/** For each silent host, the longest series that another host has kept from its heartbeats. */
async function seenByOthers(member: UsageHistoryContext, silent: HostId[], range: UsageRange) {
  if (silent.length === 0) return [];
  const others = hostsNotLeft(member).filter((host) => !silent.includes(host));
  const names = silent.map((host) => PEER_USAGE_PREFIX + host);
  const { answers } = await ask(member, others, range, names);
  const length = (points: Points): number => points.filter(Boolean).length;
  return silent.flatMap((id) =>
    answers
      .map(({ host, series }) => ({ id, by: host, points: series.get(PEER_USAGE_PREFIX + id) ?? [] }))
      .filter(({ points }) => points.length > 0)
      .sort((a, b) => length(b.points) - length(a.points))
      .slice(0, 1),
  );
}

const sumsOf = (parts: Points[], range: UsageRange) =>
  Array.from({ length: range.points }, (_, at) => {
    const points = parts.flatMap((part) => part[at] ?? []);
    return points.length === 0 ? null : sumPointsOfHosts(points);
  });

function requestsOf(parts: Points[], range: UsageRange): RequestSeries {
  const figures = sumsOf(parts, range).map((sum) => sum?.figures ?? []);
  const perMinute = (rate?: number | null) =>
    typeof rate === 'number' ? Math.round(rate * 6_000) / 100 : null;
  return {
    perMinute: figures.map(([all]) => perMinute(all)),
    failedPerMinute: figures.map(([, failed]) => perMinute(failed)),
    meanMs: figures.map(([all, , ms]) => (all ? Math.round(((ms ?? 0) / all) * 10) / 10 : null)),
  };
}

function seriesOf(parts: Points[], range: UsageRange): UsageSeries {
  const sums = sumsOf(parts, range);
  const figure = (at: number, scale = 1) =>
    sums.map((sum) => {
      const value = sum?.figures[at] ?? null;
      return value === null ? null : Math.round(value * scale) / scale;
    });
  return {
    cpuMille: figure(0, 10),
    memoryBytes: figure(1),
    receivedBytesPerSecond: figure(2),
    sentBytesPerSecond: figure(3),
    restarts: sums.map((sum) => sum?.restarts ?? null),
  };
}
