/**
 * Finds a switch to another copy of a service's data that would leave a task writing the old one (rule D44).
 * Only its own host can stop a task in time. Another host may be cut off, and then both copies get writes.
 * Replicas are replaced in turn, so those that share their data would also write both.
 */

import { addTaskToCandidate, candidatesOf, singleTaskRequest } from '../../auction/candidates/candidates.ts';
import type { ClaimEntry } from '../../auction/claims/order.ts';
import { filterRefusal } from '../../auction/filters/index.ts';
import { specifiedSlots } from '../../auction/slots/slots.ts';
import { taskName } from '../../auction/slots/task-name.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { isBindPath, isPathWithin } from '../../base/formats/folder.ts';
import type { HostId } from '../../base/identity.ts';
import { slotIndex, slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { hostName } from '../../membership/verdict/view.ts';
import {
  hasJobMode,
  isGlobal,
  placementDemandsOf,
  replicasOf,
  type Service,
} from '../../model/services/read.ts';
import { volumeExists, volumeHome } from '../../model/volumes/home.ts';
import { allWrittenSourcesOf, multiHostSourcesOf, remoteVolumesOf } from '../../model/volumes/of-slot.ts';
import { writableMountsOf } from '../../model/volumes/removed-folders.ts';
import { hostsWithData } from '../../model/volumes/search.ts';
import { activeClaims } from '../../network/domains/served.ts';
import { isHealthy } from '../../rows/records/claim.ts';
import { sourcesGainedBy, sourcesHiddenBy, versionsInUse } from '../../views/queries/fallback-data.ts';
import { hasFailedUpdate } from '../../views/queries/update-outcome.ts';
import { type Change, type ChangeGuard, faultsPerService } from './change.ts';
import { isOneForAllTasks, refreshAdvice, type SwitchToCopies, volumeAfterChange } from './task-volumes.ts';

export const splitSwitchGuard: ChangeGuard = (state, change) => {
  return faultsPerService(change, ({ held, spec, part }) =>
    held && !part ? splitSwitchFault(state, change, held, spec) : null,
  );
};

/** A running task, and the copy that it is to get. */
interface Switch {
  claim: ClaimEntry;
  copy: { name: string; host: HostId };
}

/** A task whose copy is on another host, or on a host that refuses the new version for this `reason`. */
interface Obstacle extends Switch {
  reason: string | null;
}

function splitSwitchFault(state: State, change: Change, held: Service, spec: ServiceSpec): string | null {
  const hidden = sourcesHiddenBy(state, held, spec);
  if (hidden.length === 0 || (hasJobMode(held.spec) && !held.schedule)) return null;
  const planned = { held, spec, copies: sourcesInPlaceOf(state, held, spec, hidden) };
  const obstacle = findSwitchObstacle(state, change, planned);
  if (!obstacle && !partsReplicas(state, change, planned, hidden)) return null;
  const steps = stopAdvice(change, held, refreshAdvice(state, change, planned));
  if (!obstacle)
    return `some replicas would go on writing the old copy after the switch, since they share it and are replaced in turn: ${steps}`;
  const { id, origin } = obstacle.claim.row;
  const task = `${taskName(state, id)} on ${hostName(state, origin)}`;
  const advice = describeObstacle(state, obstacle, steps);
  return `${task} could go on writing the old copy after the switch, since ${advice}`;
}

/** True if replicas that share their data would be on different copies of it during the update. */
function partsReplicas(state: State, change: Change, planned: SwitchToCopies, hidden: string[]): boolean {
  const { held, spec, copies } = planned;
  // All tasks of a run have the same version. And a new folder with each release is a way to ship code.
  if (held.schedule || [...hidden, ...copies].every(isBindPath)) return false;
  const isShared = (of: ServiceSpec, source: string): boolean =>
    isOneForAllTasks(state, change, { spec: of, source });
  const sharesOriginal = versionsInUse(state, held).some((one) =>
    allWrittenSourcesOf(one.spec).some((source) => hidden.includes(source) && isShared(one.spec, source)),
  );
  if (!sharesOriginal || switchesOf(state, change, planned).length === 0) return false;
  // An added replica starts on the copy before the first one is replaced.
  const willShare = replicasOf(spec) > 1 && copies.some((source) => isShared(spec, source));
  return willShare || specifiedSlots(state, held).length > 1;
}

const serviceAfter = (state: State, { held, spec }: SwitchToCopies): Service => ({
  ...held,
  ...placementDemandsOf(state.table, held.id, spec),
  spec,
});

function switchesOf(state: State, change: Change, planned: SwitchToCopies): Switch[] {
  const next = serviceAfter(state, planned);
  return stayingWriters(state, planned.held, planned.spec).flatMap(
    (claim) => switchOf(state, change, next, claim, planned.copies) ?? [],
  );
}

export function findSwitchObstacle(
  state: State,
  change: Change,
  planned: SwitchToCopies,
): Obstacle | undefined {
  const next = serviceAfter(state, planned);
  const switches = switchesOf(state, change, planned);
  const all = switches.map((one) => ({ ...one, reason: whyHostRefuses(state, next, one, switches) }));
  // After a stop, a task whose host refuses it would stay down. So such a host is named first.
  return all.find(({ reason }) => reason !== null) ?? all.find(changesHost);
}

function stopAdvice(change: Change, { name }: Service, refresh: string): string {
  const start = change.origin === 'file' ? '' : ` and run \`${shoalCommand('start', name)}\``;
  const wayBack = `if the new version then fails, run \`${shoalCommand('rollback', name)}\``;
  return `run \`${shoalCommand('stop', name)}\`, ${refresh}, then deploy again${start} (${wayBack})`;
}

function describeObstacle(state: State, { claim, copy, reason }: Obstacle, steps: string): string {
  const host = hostName(state, copy.host);
  if (reason === null) return `${copy.name} is on ${host}: ${steps}`;
  const refusal = `${host} cannot run the new version on ${copy.name} (${reason})`;
  // For another host, the next deploy is refused again, and gives the steps.
  if (changesHost({ claim, copy })) return `${refusal}: resolve that, then deploy again`;
  return `${refusal}: once a host can run it, ${steps}`;
}

/** Lists the new volumes and folders that the service writes in place of the hidden ones. */
function sourcesInPlaceOf(state: State, held: Service, spec: ServiceSpec, hidden: string[]): string[] {
  const before = versionsInUse(state, held).flatMap((one) => writableMountsOf(one.spec));
  const targets = before.filter(({ path }) => hidden.includes(path)).map(({ target }) => target);
  const overlaps = (target: string): boolean =>
    targets.some((old) => isPathWithin(old, target) || isPathWithin(target, old));
  const sources = writableMountsOf(spec).flatMap(({ path, target }) => (overlaps(target) ? path : []));
  return sourcesGainedBy(state, held, spec).filter((source) => sources.includes(source));
}

/** Lists the running tasks whose slots the new specification still has. */
function stayingWriters(state: State, held: Service, spec: ServiceSpec): ClaimEntry[] {
  // A change of the mode stops all tasks.
  if (isGlobal(held.spec) !== isGlobal(spec)) return [];
  // The previous file must stay a way out of a failed update.
  const hasFailed = ({ row, body }: ClaimEntry): boolean =>
    row.group === held.generation && !isHealthy(body) && hasFailedUpdate(state, held);
  return activeClaims(state, held)
    .filter((claim) => claim.body.container !== null && !hasFailed(claim))
    .filter(({ row }) => isGlobal(spec) || Number(slotIndex(row.id)) <= replicasOf(spec));
}

const changesHost = ({ claim, copy }: Switch): boolean => copy.host !== claim.row.origin;

function switchOf(
  state: State,
  change: Change,
  next: Service,
  claim: ClaimEntry,
  sources: readonly string[],
): Switch | null {
  const { row } = claim;
  const copies = sources.flatMap((source) => findCopy(state, change, next, row, source) ?? []);
  const copy = copies.find(({ host }) => host !== row.origin) ?? copies[0];
  return copy ? { claim, copy } : null;
}

/** Returns null if the task would get an empty volume. */
function findCopy(state: State, change: Change, next: Service, row: ClaimEntry['row'], source: string) {
  const { facts } = change;
  const name = volumeAfterChange(state, change, { spec: next.spec, source }, row.id);
  // Nobody searches for these, so each may be a copy that the task's host has or reaches.
  const isOnAnyHost = multiHostSourcesOf(next.spec).includes(source) || remoteVolumesOf(next).includes(name);
  if (isOnAnyHost || isGlobal(next.spec)) return { name, host: row.origin };
  const found = facts?.volumes ? hostsWithData(facts.volumes, name) : [];
  const host = volumeExists(state, name) ? volumeHome(state, name) : found[0];
  return host ? { name, host } : null;
}

/** These filters read the version that runs. */
const IGNORED_FILTERS = ['data', 'together', 'pause'];

function whyHostRefuses(state: State, next: Service, own: Switch, all: readonly Switch[]): string | null {
  const requestOf = ({ claim }: Switch) => singleTaskRequest(next, claim.row.id);
  // A task changes its host only after the whole service has stopped. Each task then starts at its copy.
  const isAfterStop = changesHost(own);
  const isStopped = ({ row }: ClaimEntry): boolean => isAfterStop && slotService(row.id) === next.id;
  const candidate = candidatesOf(state, isStopped).find(({ host }) => host === own.copy.host);
  if (!candidate) return 'it is unreachable';
  const neighbours = all.filter((other) => isAfterStop && other !== own && other.copy.host === own.copy.host);
  for (const other of neighbours) addTaskToCandidate(candidate, requestOf(other));
  const refusal = filterRefusal(candidate, requestOf(own), ...IGNORED_FILTERS);
  // A global service removes its task from a host that its constraints rule out.
  const isRemoved = isGlobal(next.spec) && refusal?.filter === 'constraint';
  return isRemoved ? null : (refusal?.reason ?? null);
}
