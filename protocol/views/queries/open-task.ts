/** Describes a wanted slot that no host holds: which host bids for it, or why none can take it. */

import type { ClaimEntry } from '../../auction/claims/order.ts';
import { isClaimLost } from '../../auction/claims/status.ts';
import { lastFailureText, taskReasonText } from '../../auction/claims/texts.ts';
import { unmetConstraintMessage } from '../../auction/filters/expression.ts';
import { unmetRequirementMessage } from '../../auction/filters/requirements.ts';
import { hasConcurrencyLimit } from '../../auction/jobs/turns.ts';
import { lastSlotFailure } from '../../auction/placement/bid.ts';
import { type Nomination, nominate } from '../../auction/placement/nominate.ts';
import { awaitedDependencyOfSlot } from '../../auction/slots/dependencies.ts';
import { wantedVersionClaims } from '../../auction/slots/rollout-rows.ts';
import { desiredSlots, type SlotView } from '../../auction/slots/slots.ts';
import { taskName } from '../../auction/slots/task-name.ts';
import type { TaskInfo } from '../../base/contract/api.ts';
import { digestOf, withoutDigest } from '../../base/formats/image-name.ts';
import { type Slot, slotIndex } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { isoText } from '../../base/time.ts';
import { hostName, presentHosts } from '../../membership/verdict/view.ts';
import { colocatedServices } from '../../model/services/groups.ts';
import { concurrencyOf, reservationsOf, type Service } from '../../model/services/read.ts';
import { isHostGone } from '../../model/volumes/advice.ts';
import { whyVolumesApart } from '../../model/volumes/apart.ts';
import { homesOnOtherHosts, volumeHome } from '../../model/volumes/home.ts';
import { whyDataLost } from '../../model/volumes/lost.ts';
import { lostVolumeOfTask } from '../../model/volumes/recoveries.ts';
import { hasWon, isReleased } from '../../rows/records/claim.ts';

/** Tells how the auction of a slot would end now. */
export type AuctionForecast = (slot: Slot) => Nomination | undefined;

export const singleSlotForecast =
  (state: State, service: Service): AuctionForecast =>
  (slot) =>
    nominate(state, service, [slot])[0];

/**
 * Returns a forecast for many slots of a service. The open slots share one auction, as they do when hosts
 * bid. One auction for each slot would take quadratic time.
 */
export function multiSlotForecast(state: State, service: Service): AuctionForecast {
  let open: Map<Slot, Nomination> | undefined;
  return (slot) => {
    if (!state.openSlots.has(slot)) return singleSlotForecast(state, service)(slot);
    if (!open) {
      const slots = desiredSlots(state, service).filter((one) => state.openSlots.has(one));
      open = new Map(nominate(state, service, slots).map((one) => [one.slot, one]));
    }
    return open.get(slot);
  };
}

export function openSlotTaskInfo(
  state: State,
  service: Service,
  view: SlotView,
  entries: ClaimEntry[],
  forecast: AuctionForecast,
): TaskInfo {
  const { slot } = view;
  const best = view.current[0];
  const latest = entries.filter((e) => isReleased(e.body)).sort((a, b) => b.body.since - a.body.since)[0];
  // A lost host has not released its claim, so no row says since when its slot is open.
  const hasLostClaim = entries.some((claim) => hasWon(claim.body) && isClaimLost(state, claim));
  return {
    name: taskName(state, slot),
    service: service.name,
    serviceId: service.id,
    slot: slotIndex(slot),
    host: best ? hostName(state, best.row.origin) : null,
    hostId: best?.row.origin ?? null,
    state: best ? 'bidding' : 'pending',
    image: withoutDigest(service.spec.TaskTemplate.ContainerSpec.Image),
    digest: digestOf(service.spec.TaskTemplate.ContainerSpec.Image),
    since: latest && !hasLostClaim ? isoText(latest.body.since) : null,
    containerId: null,
    ports: [],
    address: null,
    exitCode: null,
    reserved: reservationsOf(service.spec.TaskTemplate),
    restarts: Math.max(0, ...wantedVersionClaims(state, service, slot).map(({ body }) => body.attempts ?? 0)),
    ...whyOpen(state, service, view, forecast),
  };
}

/** Refusals that only repeat the last failure: the host waits before it tries again. */
const AFTER_FAILURES = ['pause', 'quarantine'];

function whyOpen(
  state: State,
  service: Service,
  { slot, blocked, current }: SlotView,
  forecast: AuctionForecast,
): Pick<TaskInfo, 'message' | 'obstacle'> {
  const lost = whyDataLost(state, service, slot);
  if (lost) return { message: lost };
  const awaited = awaitedDependencyOfSlot(state, service, slot);
  if (awaited) return { message: taskReasonText(state, awaited) };
  if (hasConcurrencyLimit(service) && !state.openSlots.has(slot))
    return { message: `waiting for its turn: at most ${concurrencyOf(service.spec)} run at a time` };
  const failed = lastSlotFailure(state, service, slot);
  const failure = failed && lastFailureText(state, failed);
  // A forecast reads all tasks of the mesh, so a large deploy must not get one for each service (rule R21).
  const isUnderWay = state.auction.queue.has(slot) || Boolean(state.openSlots.get(slot)?.expected);
  const nomination = isUnderWay ? undefined : forecast(slot);
  const refusal = nomination && whyUnplaceable(state, service, nomination);
  const obstacle = [failure, refusal].filter(Boolean).join('; ');
  const late = !obstacle && current.length === 0 && whyLate(state, slot, nomination);
  if (!blocked) return late ? { message: late, obstacle } : { message: obstacle || null };
  const pause = 'its host was lost a moment ago: other hosts wait briefly before they take it over';
  return { message: [failure, pause, refusal].filter(Boolean).join('; '), obstacle };
}

/** Names the host whose bid is overdue. Null: the auction has only just begun. */
function whyLate(state: State, slot: Slot, forecast: Nomination | undefined): string | null {
  const open = state.openSlots.get(slot);
  const expected = (forecast ?? open)?.expected;
  const { readOnly } = state.commands;
  // A read-only host follows no auctions, so it cannot tell for how long a slot has been open.
  const isLate = open ? state.now - open.since >= state.config.tunables.slowHostMs : readOnly !== null;
  if (!expected || !isLate) return null;
  const host = hostName(state, expected);
  if (readOnly !== null && expected === state.self)
    return `${host} could run it, but cannot save its state: ${readOnly}`;
  const needsLook = colocatedServices(state, slot).some(({ requirements }) => requirements.length > 0);
  return needsLook
    ? `waiting for ${host} to check that it has the files, devices and runtime that the task needs`
    : `waiting for ${host}, which can run it but has not taken it yet`;
}

/** Returns why no host can take the slot. Null: some host can, or all hosts only pause after a failure. */
export function whyUnplaceable(state: State, service: Service, nomination: Nomination): string | null {
  if (nomination.expected !== null) return null;
  if (nomination.refused.length === 0) return 'no live host could run it';
  const others = nomination.refused.filter(({ filter }) => !AFTER_FAILURES.includes(filter));
  if (others.length === 0) return null;
  if (others.every(({ filter }) => filter === 'together')) return others[0]?.reason ?? null;
  if (others.every(({ filter }) => filter === 'site'))
    return `waiting for a host at site ${nomination.item.site?.name} to create its data: to create it elsewhere, deploy without x-shoal.site`;
  return awaitedHost(state, service, nomination.slot, others) ?? refusalText(state, nomination, others);
}

/** Names the host that has the data of this task, if nothing else keeps the task from running. */
function awaitedHost(
  state: State,
  service: Service,
  slot: Slot,
  refused: Nomination['refused'],
): string | undefined {
  const [{ host } = { host: '' }] = refused;
  const volume = lostVolumeOfTask(state, slot);
  const apart = volume ? undefined : whyVolumesApart(state, slot);
  if (apart) return apart;
  const home = volume ? volumeHome(state, volume) : homesOnOtherHosts(state, service, slot, host)[0];
  if (!home) return undefined;
  // A host that has joined again may have lost its labels too.
  if (!isHostGone(state, home) && !volume && refused.some(({ filter }) => filter !== 'data'))
    return undefined;
  const waits = `waiting for ${hostName(state, home)}, which has its data`;
  return isHostGone(state, home) ? `${waits} but is no longer in the mesh` : waits;
}

/** Maximum number of reasons in one line. `shoal why` shows them all. */
const MAX_REASONS = 4;
const MAX_HOSTS = 3;

/**
 * Explains why no host takes the task: `no host has the label disk=ssd`, or `no host takes it: h1, h3:
 * drained; h2: port 80/tcp is taken by web.1`.
 */
function refusalText(state: State, { item, refused }: Nomination, told: Nomination['refused']): string {
  const groups = [...Map.groupBy(told, ({ reason }) => reason)];
  const [common] = groups.length === 1 && told.length === refused.length ? groups : [];
  const present = presentHosts(state);
  const isAll = present.length <= refused.length;
  const everywhere =
    common &&
    (unmetConstraintMessage(item, common[0], isAll) ?? unmetRequirementMessage(item, common[0], isAll));
  if (everywhere) return everywhere;
  const parts = groups.slice(0, MAX_REASONS).map(([reason, hosts]) => {
    const names = hosts.map(({ host }) => hostName(state, host));
    return `${shortList(names, MAX_HOSTS)}: ${reason}`;
  });
  const rest = groups.length - parts.length;
  return `no host can run it: ${[...parts, ...(rest > 0 ? [`${rest} more reasons`] : [])].join('; ')}`;
}
