/**
 * Explains why a task runs where it does, or does not run: bids, refusals and loads, as the winner's claim
 * has kept them.
 */

import type { ClaimEntry } from '../../auction/claims/order.ts';
import { lastFailureText } from '../../auction/claims/texts.ts';
import { lastSlotFailure } from '../../auction/placement/bid.ts';
import type { Nomination } from '../../auction/placement/nominate.ts';
import { BID_POINTS_PER_RANK, RANK_CRITERIA } from '../../auction/placement/rank.ts';
import { preferredSite } from '../../auction/placement/stack-site.ts';
import { eligibleHostsAtSite, strayReplicas } from '../../auction/placement/strays.ts';
import { desiredSlots, viewSlot } from '../../auction/slots/slots.ts';
import { taskName } from '../../auction/slots/task-name.ts';
import type { TaskInfo, TaskState } from '../../base/contract/api.ts';
import type { PlacementInfo } from '../../base/contract/why.ts';
import type { HostLoad } from '../../base/load.ts';
import { type Slot, slotIndex } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { atSiteText } from '../../base/words/sites.ts';
import { knownStrains } from '../../base/words/strain.ts';
import { hostName } from '../../membership/verdict/view.ts';
import { isGlobal, type Service } from '../../model/services/read.ts';
import type { AuctionRecord } from '../../rows/records/claim.ts';
import { type AuctionForecast, multiSlotForecast } from './open-task.ts';
import { serviceTasks } from './tasks.ts';

/** `index`: the number or host name of one slot; null: all slots. */
export function placementInfo(state: State, service: Service, index: string | null): PlacementInfo[] {
  const slots = desiredSlots(state, service).filter((slot) => {
    if (index === null) return true;
    const own = slotIndex(slot);
    return own === index || (isGlobal(service.spec) && hostName(state, own) === index);
  });
  const tasks = Map.groupBy(serviceTasks(state, service), ({ slot }) => slot);
  const forecast = multiSlotForecast(state, service);
  // Besides the reasons stored in a claim, only missing host requirements are shown. They are the same for
  // all replicas, so one forecast is enough.
  let shared: Nomination | undefined;
  const forKept: AuctionForecast = isGlobal(service.spec) ? forecast : (slot) => (shared ??= forecast(slot));
  const infos = slots.map((slot) =>
    whySlot(state, service, slot, tasks.get(slotIndex(slot)) ?? [], (kept) =>
      (kept ? forKept : forecast)(slot),
    ),
  );
  if (infos[0] && service.autoscale) infos[0].autoscale = service.autoscale;
  return infos;
}

function whySlot(
  state: State,
  service: Service,
  slot: Slot,
  tasks: TaskInfo[],
  forecast: (kept: AuctionRecord | undefined) => Nomination | undefined,
): PlacementInfo {
  const view = viewSlot(state, service, slot);
  const [task] = tasks;
  const tried = tasks.slice(1).find(({ state: is }) => BEFORE_RUNNING.has(is));
  const winner = view.holder ?? view.older[0] ?? view.leaving[0];
  // While a new task is to replace this one, explain the new one.
  const reasons = view.open ? undefined : winner?.body.why;
  const now = forecast(reasons);
  const chosen = winner ? hostName(state, winner.row.origin) : null;
  const holder = task?.host ?? chosen;
  const decidedBy = winner && reasons && decisionOf(state, winner, reasons);
  const isUpdated = task?.isFormer && !service.next?.spec;
  const failure = isUpdated ? lastSlotFailure(state, service, slot) : undefined;
  return {
    task: taskName(state, slot),
    holder,
    state: task?.state ?? 'pending',
    message:
      (tried ? triedText(tried) : task?.message) ??
      strayText(state, service, slot) ??
      movedText(state, reasons),
    updateFailure: failure && lastFailureText(state, failure),
    choice: reasons && holder === chosen ? choiceText(state, service, reasons, decidedBy?.entry) : undefined,
    decidedBy,
    bids: bidsOf(state, winner, reasons, view.current),
    refused: refusalsOf(reasons, now).map((r) => ({
      ...r,
      host: hostName(state, r.host),
    })),
    loads: loadsOf(state, reasons, now),
  };
}

/**
 * Adds the hosts that lack a requirement now. Hosts may still be checking a new requirement when the best
 * host bids, so its claim may not name them.
 */
function refusalsOf(kept: AuctionRecord | undefined, now: Nomination | undefined): AuctionRecord['refused'] {
  const present = now?.refused ?? [];
  if (!kept) return present;
  const named = new Set(kept.refused.map(({ host }) => host));
  // A label may have changed since the auction.
  const isOver = ({ host, filter }: (typeof present)[number]): boolean =>
    filter === 'constraint' && now !== undefined && !present.some((one) => one.host === host);
  return [
    ...kept.refused.filter((one) => !isOver(one)),
    ...present.filter(({ host, filter }) => filter === 'things' && !named.has(host)),
  ];
}

/** Says whether a task at another site than its stack will move there. */
function strayText(state: State, service: Service, slot: Slot): string | null {
  const site = preferredSite(state, service);
  if (site === null) return null;
  const [stray] = strayReplicas(state, service, site, [slot]);
  if (!stray) return null;
  const belongs = `its stack belongs ${atSiteText(site)}`;
  if (stray.stays !== null) return `${belongs}, but it stays on its host: ${stray.stays}`;
  return eligibleHostsAtSite(state, service, slot, site).length > 0
    ? `${belongs}, and it moves there once a host there has stayed up for a while`
    : `${belongs}, but no host there can run it now`;
}

const movedText = (state: State, kept: AuctionRecord | undefined): string | null =>
  kept?.movedFrom === undefined
    ? null
    : `moved from ${hostName(state, kept.movedFrom)} to rebalance the hosts`;

/** Names the entry in the order of hosts that put the winner before the next best host (rule C64). */
function decisionOf(state: State, winner: ClaimEntry, kept: AuctionRecord): PlacementInfo['decidedBy'] {
  const { decidedBy: entry, movedFrom } = kept;
  const [first, second] = kept.bids;
  if (entry === undefined || movedFrom !== undefined || !first || !second) return undefined;
  const [best, next] = [first, second].map(({ host }) => hostName(state, host));
  if (first.host !== winner.row.origin)
    return { entry: 'late', text: `${best} was the first choice, but did not take the task in time` };
  if (entry === 'score' && first.score === second.score)
    return { entry: 'tie', text: `${best} and ${next} suited the task equally well` };
  const advantage = RANK_CRITERIA.find(({ name }) => name === entry)?.advantage ?? 'a better score';
  return { entry, text: `${best} came before ${next} because it had ${advantage}` };
}

/** Continues "TASK is running on HOST, …". */
function choiceText(state: State, service: Service, kept: AuctionRecord, entry?: string): string | undefined {
  if (isGlobal(service.spec)) return 'since a global service has a task on every suitable host';
  if (kept.movedFrom !== undefined) return undefined;
  if (kept.bids.length === 1) return 'the only host that could take it';
  if (entry === undefined) return undefined;
  const [best, next] = kept.bids.map(({ host }) => hostName(state, host));
  if (entry === 'late') return `since the first choice, ${best}, did not take it in time`;
  if (entry === 'tie') return `which suited it just as well as ${next}`;
  const advantage = RANK_CRITERIA.find(({ name }) => name === entry)?.advantage ?? scoreAdvantage(kept);
  return `which came before ${next} because it had ${advantage}`;
}

/** What a host has if it leads in a term of the score. */
const PART_ADVANTAGES: Record<string, string> = {
  spread: 'fewer related tasks',
  tasks: 'fewer tasks',
  memory: 'more memory to spare',
  cpu: 'more CPU to spare',
  fit: "a closer fit for the task's reservations",
  room: 'more unreserved capacity',
  load: 'less load',
};

/**
 * Names the term with the largest lead. If the terms add up to no lead, a factor has decided, which claims do
 * not record.
 */
function scoreAdvantage({ bids: [first, second] }: AuctionRecord): string {
  const leads = Object.entries(first?.parts ?? {}).map(([name, part]) => ({
    name,
    lead: part - (second?.parts?.[name] ?? part),
  }));
  const total = leads.reduce((sum, { lead }) => sum + lead, 0);
  const [largest] = leads.toSorted((a, b) => b.lead - a.lead);
  const advantage = largest && total > 0 ? PART_ADVANTAGES[largest.name] : undefined;
  return advantage ?? 'a better overall fit';
}

const BEFORE_RUNNING = new Set<TaskState>([
  'pending',
  'bidding',
  'pulling',
  'starting',
  'unhealthy',
  'failed',
]);

const triedText = ({ image, state, message }: TaskInfo): string =>
  `the new task with image ${image} is ${state}${message === null ? '' : `: ${message}`}`;

function bidsOf(
  state: State,
  winner: ClaimEntry | undefined,
  reasons: AuctionRecord | undefined,
  current: ClaimEntry[],
): PlacementInfo['bids'] {
  const kept = reasons?.bids ?? [];
  const live = current.map(({ row, body }) => ({ host: row.origin, score: body.score, term: body.term }));
  const bids: AuctionRecord['bids'] = kept.length > 0 ? kept : live;
  const divide = winner?.body.keepsSpread ? sharesWithRank : sharesOf;
  return bids.map(({ parts, ...bid }) => ({
    host: hostName(state, bid.host),
    score: bid.score,
    term: bid.term,
    won: bid.host === winner?.row.origin,
    ...(parts && { parts: divide(bid.score, parts) }),
  }));
}

/**
 * Divides a score among its terms. A factor that has lowered the score, as for a full disk, lowers each term.
 */
function sharesOf(score: number, parts: Record<string, number>): { name: string; score: number }[] {
  const sum = Object.values(parts).reduce((all, part) => all + part, 0) || 1;
  return Object.entries(parts).map(([name, part]) => ({ name, score: Math.round((score * part) / sum) }));
}

function sharesWithRank(bid: number, parts: Record<string, number>): ReturnType<typeof sharesOf> {
  const score = bid % BID_POINTS_PER_RANK;
  return [{ name: 'rank', score: bid - score }, ...sharesOf(score, parts)];
}

function loadsOf(
  state: State,
  reasons: AuctionRecord | undefined,
  now: Nomination | undefined,
): PlacementInfo['loads'] {
  const loads = reasons?.loads ?? now?.loads ?? {};
  const bids = new Map((reasons?.bids ?? now?.ranking ?? []).map((bid) => [bid.host, bid]));
  return Object.entries(loads).map(([id, [cpuMille, tasks]]) => {
    const bid = bids.get(id);
    const about = { host: hostName(state, id), tasks, strain: knownStrains(bid?.strain) };
    if (!bid?.memory) return { ...about, load: null, ageMs: null };
    const [memoryMille, ageMs] = bid.memory;
    const load: HostLoad = { cpuMille, memoryMille, containers: tasks };
    if (bid.diskMille !== undefined) load.disk = { usedMille: bid.diskMille, isFull: false };
    return { ...about, load, ageMs };
  });
}
