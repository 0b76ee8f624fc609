/** Measures this host, its services and the hosts that it observes. */

import { existsSync } from 'node:fs';
import { totalmem } from 'node:os';
import type { CpuRate } from '../../../protocol/base/load.ts';
import { slotService, splitClaimId } from '../../../protocol/base/slot.ts';
import type { State } from '../../../protocol/base/state.ts';
import { directPeers, hostBody, hostState } from '../../../protocol/membership/verdict/view.ts';
import { isContainerInterface } from '../../base/system/link-names.ts';
import {
  type ContainerCounters,
  type DeviceTraffic,
  readDeviceTraffic,
} from '../../drivers/engine/counters.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import { hostUsageReader } from '../../drivers/engine/host-usage.ts';
import type { Loop } from '../../loop/loop.ts';
import type { RequestCounter, RequestTotals } from '../domains/requests.ts';
import {
  DOMAIN_USAGE_PREFIX,
  HOST_USAGE_KEY,
  PEER_USAGE_PREFIX,
  REPLICAS_USAGE_PREFIX,
  SERVICE_USAGE_PREFIX,
} from './names.ts';
import { FIGURE_INDEXES, USAGE_TICK_MS, type UsageFigures } from './point.ts';

/** Limits the series of observed hosts, which must not take the room of services. */
const MAX_SEEN = 10;
const MAX_DOMAINS = 40;
/** The kernel counts CPU time in steps, so a shorter interval gives no useful rate. */
const MIN_MS = 2_000;

/**
 * Each call returns the figures since the last one, by series. The first call only reads the counters, and
 * returns null.
 */
export function createUsageMeter(
  engine: Pick<Engine, 'counters'>,
  loop: Pick<Loop, 'read' | 'post'>,
  requests?: Pick<RequestCounter, 'totals'>,
): () => Promise<Map<string, UsageFigures> | null> {
  const hostUsage = hostUsageReader();
  let last:
    | {
        at: number;
        counters: Map<string, ContainerCounters>;
        traffic: Map<string, DeviceTraffic>;
        totals: RequestTotals[];
      }
    | undefined;
  return async () => {
    const running = loop.read(runningOf);
    const [at, nowMs, traffic] = [performance.now(), Date.now(), hostTraffic()];
    const { cpuMille, memoryMille } = await hostUsage();
    const asked = running.map(({ id, name, isAutoscaled }) => ({ id, name, hasThreadsRead: isAutoscaled }));
    const counters = (await engine.counters?.(asked)) ?? new Map<string, ContainerCounters>();
    const before = last && at - last.at >= MIN_MS ? last : undefined;
    last = { at, counters, traffic, totals: requests?.totals() ?? [] };
    const tookMs = at - (before?.at ?? at);
    const figuresOfContainer = (id: string) =>
      containerUsageFigures(before?.counters.get(id), counters.get(id), tookMs, nowMs);
    const autoscaled = running.filter(({ isAutoscaled }) => isAutoscaled);
    const cpu: Record<string, CpuRate> = {};
    for (const { id } of before ? running : []) {
      const [cpuMille] = figuresOfContainer(id);
      if (typeof cpuMille !== 'number') continue;
      const threadMille = busiestThreadMille(before?.counters.get(id), counters.get(id)!, tookMs);
      cpu[id] = { cpuMille, threadMille, upMs: nowMs - counters.get(id)!.startedMs };
    }
    if (counters.size > 0) loop.post({ kind: 'used', bytes: memoryById(counters), cpu });
    if (!before) return null;
    const rate = (key: keyof DeviceTraffic) =>
      sumOrNull(
        [...traffic].map(([name, now]) => perSecond(before.traffic.get(name)?.[key], now[key], tookMs)),
      );
    const own = [cpuMille, (memoryMille * totalmem()) / 1_000, rate('receivedBytes'), rate('sentBytes')];
    const series = new Map([[HOST_USAGE_KEY, own]]);
    for (const { id, service } of running) {
      const figures = figuresOfContainer(id);
      const others = series.get(SERVICE_USAGE_PREFIX + service);
      series.set(
        SERVICE_USAGE_PREFIX + service,
        others ? FIGURE_INDEXES.map((at) => sumOrNull([others[at]!, figures[at]!])) : figures,
      );
    }
    for (const [service, replicas] of Map.groupBy(autoscaled, (one) => one.service))
      series.set(REPLICAS_USAGE_PREFIX + service, [replicas.length, 0, 0, 0]);
    return new Map([...series, ...requestRates(before.totals, last.totals, tookMs), ...loop.read(seenOf)]);
  };
}

/** The auction needs these figures too (rule C66). */
function memoryById(counters: Map<string, ContainerCounters>): Record<string, number> {
  const bytes: Record<string, number> = {};
  for (const [id, { memoryBytes }] of counters) if (memoryBytes !== null) bytes[id] = memoryBytes;
  return bytes;
}

const requestRates = (before: RequestTotals[], now: RequestTotals[], ms: number): [string, UsageFigures][] =>
  now
    .toSorted((a, b) => b.all - a.all)
    .slice(0, MAX_DOMAINS)
    .map((totals) => {
      const earlier = before.find(({ domain }) => domain === totals.domain);
      const rates = (['all', 'failed', 'ms'] as const).map((key) =>
        perSecond(earlier?.[key] ?? 0, totals[key], ms),
      );
      return [DOMAIN_USAGE_PREFIX + totals.domain, [...rates, 0]];
    });

const runningOf = ({ local, services }: State) =>
  [...local.containers.values()].flatMap(({ id, name, claim, state }) => {
    const service = state === 'running' && services.get(slotService(splitClaimId(claim).slot));
    return service
      ? [{ id, name, service: service.name, isAutoscaled: service.autoscale !== undefined }]
      : [];
  });

/** The load in fresh heartbeats, so that the last hours of a dead host can still be read. */
const seenOf = (state: State): [string, UsageFigures][] =>
  directPeers(state)
    .flatMap(([host, { load }]): [string, UsageFigures][] => {
      if (!load || state.now - load.at > 2 * USAGE_TICK_MS || hostState(state, host) !== 'alive') return [];
      const size = hostBody(state, host)?.memoryBytes;
      const memory = size ? (load.load.memoryMille * size) / 1_000 : null;
      return [[PEER_USAGE_PREFIX + host, [load.load.cpuMille, memory, null, null]]];
    })
    .slice(0, MAX_SEEN);

/**
 * The traffic of the host's network cards. Bridges, bonds and VPNs carry the same bytes again, so virtual
 * devices count only on a host without a card.
 */
function hostTraffic(): Map<string, DeviceTraffic> {
  const outer = [...readDeviceTraffic('/proc/net/dev')].filter(
    ([name]) => !isContainerInterface(name) && !name.startsWith('veth'),
  );
  const cards = outer.filter(([name]) => existsSync(`/sys/class/net/${name}/device`));
  return new Map(cards.length > 0 ? cards : outer);
}

const AT_START = { cpuMs: 0, receivedBytes: 0, sentBytes: 0 };

/**
 * The figures of a container between two readings. `tookMs` is by the monotonic clock, and `nowMs` is Unix
 * time.
 */
export function containerUsageFigures(
  before: ContainerCounters | undefined,
  now: ContainerCounters | undefined,
  tookMs: number,
  nowMs: number,
): UsageFigures {
  if (!now) return FIGURE_INDEXES.map(() => null);
  const ageMs = nowMs - now.startedMs;
  const isNew = ageMs >= 0 && ageMs <= tookMs;
  const base = before?.startedMs === now.startedMs ? before : isNew ? AT_START : undefined;
  const rate = (key: keyof typeof AT_START) => perSecond(base?.[key], now[key], tookMs);
  return [rate('cpuMs'), now.memoryBytes, rate('receivedBytes'), rate('sentBytes')];
}

/** In thousandths of one core. A thread that has begun since the last reading counts with all its time. */
export function busiestThreadMille(
  before: ContainerCounters | undefined,
  { threadMs }: ContainerCounters,
  tookMs: number,
): number | undefined {
  const earlier = before?.threadMs;
  if (!earlier || !threadMs) return undefined;
  return Math.max(0, ...[...threadMs].map(([id, ms]) => perSecond(earlier.get(id) ?? 0, ms, tookMs) ?? 0));
}

/** Null if a reading is missing, or if the counter has fallen: it was reset at an unknown time. */
function perSecond(before: number | null | undefined, now: number | null, ms: number): number | null {
  return before === undefined || before === null || now === null || now < before
    ? null
    : ((now - before) * 1_000) / ms;
}

/** A sum that lacks a part would be too low, so it is null. */
const sumOrNull = (parts: (number | null)[]): number | null =>
  parts.length === 0 || parts.includes(null) ? null : parts.reduce<number>((sum, part) => sum + part!, 0);
