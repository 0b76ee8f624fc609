/**
 * Profiles a deploy: how long each stage takes, and how much processor time an agent uses in it. The times
 * come from the agents' debug logs (`agent/loop/trace.ts`) and the engines' events, which share the clock of
 * this machine.
 */
import { readFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { CLAIM_PHASE } from '../../protocol/rows/records/claim.ts';
import { type Bed, type Host, until } from '../hosts/bed.ts';
import { api, HEAL_MS, tasksAt } from '../hosts/scenario.ts';
import { cpuMs, untilMachineIsCalm } from './cost.ts';
import { CALM_MS, measure } from './deploy.ts';
import { countRunning, type EngineEvent, eventsSince, watchStarts } from './engines.ts';
import type { Figures } from './figures.ts';
import { floor } from './peers/floor.ts';
import { shoalWith } from './peers/shoal.ts';

const SIZES = [10, 1];
const shoal = shoalWith('--network', 'none', '--log-level', 'debug');

interface Line {
  at: number;
  cpuMs: number;
  kind: string;
  op?: string;
  rows?: { kind: string; origin: string; run?: number }[];
}

/**
 * The log lines and engine events of one host during a deploy. The first line marks the moment of the order.
 */
interface Story {
  id: string;
  lines: Line[];
  events: EngineEvent[];
}

const hasService = ({ rows = [] }: Line): boolean => rows.some(({ kind }) => kind === 'service');
const hasClaim =
  (wanted: number, host?: string) =>
  ({ rows = [] }: Line): boolean =>
    rows.some(({ run, origin }) => run === wanted && (host ?? origin) === origin);

/** Each stage with the moment at which one host has finished it. A stage ends when the last host has. */
const STAGES: Record<string, (story: Story, isAsked: boolean) => { at: number } | undefined> = {
  order_written: ({ lines }, isAsked) => (isAsked ? lines.find(hasService) : undefined),
  spread: ({ lines }) => lines.find(hasService),
  bids: ({ lines, id }) => lines.find(hasClaim(CLAIM_PHASE.bidding, id)),
  bid_delay: ({ lines, id }) => lines.find(hasClaim(CLAIM_PHASE.started, id)),
  image: ({ lines }) => lines.find(({ op }) => op === 'start'),
  create: ({ events }) => events.find(({ action }) => action === 'create'),
  start: ({ events }) => events.findLast(({ action }) => action === 'start'),
  healthy_known: ({ lines }) => lines.findLast(hasClaim(CLAIM_PHASE.healthy)),
  names: ({ lines }) => lines.findLast(({ kind }) => kind === 'named'),
};

export async function stages(bed: Bed, runs: number, figures: Figures): Promise<void> {
  for (let round = 1; round <= runs; round++) {
    await shoal.up(bed);
    await pause(CALM_MS);
    figures.add('stages_1_floor', 'ms', 1000 * (await measure(bed, floor, 1, round)));
    // An agent's first deploy loads and compiles code.
    report(figures, 'first_1', await record(bed, `first${round}`, 1));
    for (const size of SIZES) report(figures, `${size}`, await record(bed, `stages${round}x${size}`, size));
    await shoal.down(bed);
  }
}

async function record(bed: Bed, service: string, size: number): Promise<Story[]> {
  const hosts = bed.hosts();
  const ids = await Promise.all(hosts.map(async (host) => (await api(host).call('GET /ping', {})).data.id));
  await untilMachineIsCalm();
  const starts = await watchStarts(hosts);
  const before = bed.status().map(({ agentPid = 0 }) => cpuMs(agentPid));
  const at = Date.now();
  await shoal.create(bed, service, size);
  await starts.nth(size, HEAL_MS).finally(starts.stop);
  for (const host of hosts) {
    const running = async () => (await tasksAt(host)).filter(({ state }) => state === 'running');
    await until(`${host.name} knows that all run`, HEAL_MS, async () => (await running()).length === size);
  }
  const stories = await Promise.all(
    hosts.map(async (host, i) => ({
      id: ids[i]!,
      lines: [{ at, cpuMs: before[i]!, kind: 'order' }, ...linesSince(host, at)],
      events: await eventsSince(host, at),
    })),
  );
  await shoal.remove(bed, service);
  await until(`${service} is gone`, HEAL_MS, async () => (await countRunning(hosts)) === 0);
  return stories;
}

const linesSince = (host: Host, since: number): Line[] =>
  readFileSync(host.logFile, 'utf8')
    .split('\n')
    .filter((text) => text.includes('"cpuMs"') && text.endsWith('}'))
    .map((text) => JSON.parse(text))
    .map((line) => ({ ...line, at: Date.parse(line.time) }))
    .filter(({ at }) => at >= since);

function report(figures: Figures, size: string, stories: Story[]): void {
  const ordered = stories[0]!.lines[0]!.at;
  let from = ordered;
  let engines = 0;
  for (const [stage, endOf] of Object.entries(STAGES)) {
    const to = Math.max(from, ...stories.map((story, i) => endOf(story, i === 0)?.at ?? 0));
    const used = stories.reduce((sum, { lines }) => sum + cpuAt(lines, to) - cpuAt(lines, from), 0);
    figures.add(`stage_${size}_${stage}`, 'ms', to - from);
    figures.add(`stage_${size}_${stage}_cpu`, 'ms/agent', used / stories.length);
    if (stage === 'create' || stage === 'start') engines += to - from;
    from = to;
  }
  figures.add(`stages_${size}_outside_engines`, 'ratio', 1 - engines / (from - ordered));
}

/** The processor time of an agent at a moment, on the straight line between the log lines around it. */
function cpuAt(lines: Line[], at: number): number {
  const before = lines.findLast((line) => line.at <= at)!;
  const after = lines.find((line) => line.at > at);
  if (!after) return before.cpuMs;
  return before.cpuMs + ((after.cpuMs - before.cpuMs) * (at - before.at)) / (after.at - before.at);
}
