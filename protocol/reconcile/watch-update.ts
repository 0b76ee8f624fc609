/**
 * Lets the steward monitor the new tasks of an update whose service sets a failure action (Docker's
 * UpdateConfig). Failures are written into the steward's row, so that the next steward knows of them. Times
 * are kept only in memory: the next steward measures anew.
 */

import type { ClaimEntry } from '../claims/order.ts';
import { claimStatus } from '../claims/status.ts';
import { lastFailureText } from '../claims/texts.ts';
import type { HostId } from '../identity.ts';
import { candidatesOf, itemOf } from '../placement/candidates.ts';
import { firstRefusal } from '../placement/constraints/index.ts';
import { configStamp } from '../placement/rollout-rows.ts';
import type { SlotView } from '../placement/slots.ts';
import { taskName } from '../placement/task-name.ts';
import type { Failed } from '../reasons/reason.ts';
import { RUN } from '../records/claim.ts';
import type { Generation } from '../records/generation.ts';
import { entriesOf } from '../records/table.ts';
import type { Service } from '../services/read.ts';
import type { UpdatePolicy } from '../services/update-policy.ts';
import type { Slot } from '../slot.ts';
import { lookAgainAt, type State } from '../state.ts';
import type { Millis } from '../time.ts';
import { sameValue } from '../wire/same.ts';

/** This host's observations of an update since it became the steward. */
export interface Watch {
  generation: Generation;
  /** settings by which the update is judged */
  config: string;
  /** since when the new task of each slot is healthy */
  healthyAt: Map<Slot, Millis>;
  /** when this host last saw the new task of a slot as failed */
  failedAt: Map<Slot, Millis>;
  /** failures that had paused the update before an operator resumed it: only new failures count */
  before: Map<Slot, Failed | undefined>;
}

/** Notes which new tasks are healthy by now. */
export function watchUpdate(state: State, service: Service, views: readonly SlotView[]): Watch {
  const config = configStamp(state.table, service);
  const held = state.watches.get(service.id);
  const isSame = held?.generation === service.generation && held.config === config;
  const watch = isSame ? held : beginWatch(state, service, config, views);
  state.watches.set(service.id, watch);
  for (const { slot, holder } of views) {
    const isNew = holder?.row.group === service.generation && holder.body.run === RUN.healthy;
    if (isNew && !watch.healthyAt.has(slot)) watch.healthyAt.set(slot, state.now);
    if (!isNew && triesOf(state, service, slot).failed) watch.failedAt.set(slot, state.now);
  }
  return watch;
}

function beginWatch(state: State, service: Service, config: string, views: readonly SlotView[]): Watch {
  const { generation } = service;
  const isResumed = entriesOf(state.table, 'rollout', service.id).some(
    ({ body }) => body.generation === generation && body.failed && body.failed.config !== config,
  );
  const failures = isResumed
    ? views.map(({ slot }) => [slot, triesOf(state, service, slot).failed] as const)
    : [];
  return { generation, config, healthyAt: new Map(), failedAt: new Map(), before: new Map(failures) };
}

/**
 * Returns true if the task became healthy less than `ms` ago, and schedules an evaluation for the end of that
 * time.
 */
export function isRecent(
  state: State,
  service: Service,
  { healthyAt }: Watch,
  slot: Slot,
  ms: Millis,
): boolean {
  const until = (healthyAt.get(slot) ?? Number.NEGATIVE_INFINITY) + ms;
  if (state.now >= until) return false;
  lookAgainAt(state, service.id, until);
  return true;
}

/**
 * Returns true if the new task has failed lately. Without a health check it counts as healthy after each start, so a version that ends
 * soon would replace one task after the other (rule P8).
 */
export function isShaky(state: State, service: Service, { failedAt }: Watch, slot: Slot): boolean {
  const until = (failedAt.get(slot) ?? Number.NEGATIVE_INFINITY) + state.config.tunables.steadyMs;
  if (state.now >= until) return false;
  lookAgainAt(state, service.id, until);
  return true;
}

/**
 * Returns why the new task of a slot has failed, or null. Failures do not count once the task has been
 * healthy for the `monitor` period.
 */
export function failureOf(
  state: State,
  service: Service,
  watch: Watch,
  { slot, holder, current }: SlotView,
  { monitorMs }: UpdatePolicy,
): string | null {
  if (watch.healthyAt.has(slot) && !isRecent(state, service, watch, slot, monitorMs)) return null;
  const { hosts, failed } = triesOf(state, service, slot);
  if (!failed || sameValue(failed, watch.before.get(slot))) return null;
  const isLeft = holder === undefined && current.length === 0;
  // Another host may still be able to start a task that failed on one host.
  if (isLeft && !isTriedEverywhere(state, service, slot, hosts)) return null;
  return `${taskName(state, slot)} on ${lastFailureText(state, failed)}`;
}

/** The hosts that have failed to run the wanted version in this slot, and the first of their failures. */
function triesOf(
  state: State,
  service: Service,
  slot: Slot,
): { hosts: HostId[]; failed: Failed | undefined } {
  const tries = entriesOf(state.table, 'claim', slot)
    .filter((entry) => entry.row.group === service.generation && claimStatus(state, entry).counts)
    .flatMap((entry) => {
      const failed = failedIn(entry);
      return failed ? [{ host: entry.row.origin, failed }] : [];
    });
  return { hosts: tries.map(({ host }) => host), failed: tries[0]?.failed };
}

/** The failure that a claim shows, unless its task has become healthy since. */
function failedIn({ row, body }: ClaimEntry): Failed | undefined {
  if (body.finished && body.exitCode !== 0)
    return (
      body.lastFailure ?? { host: row.origin, times: 1, reason: { kind: 'exited', code: body.exitCode } }
    );
  return body.run === RUN.healthy ? undefined : body.lastFailure;
}

function isTriedEverywhere(state: State, service: Service, slot: Slot, hosts: readonly HostId[]): boolean {
  const item = itemOf(service, slot);
  return candidatesOf(state).every(
    (host) => hosts.includes(host.host) || firstRefusal({ ...host, pauses: new Map() }, item) !== null,
  );
}
