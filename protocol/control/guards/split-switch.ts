/**
 * Finds a switch to another copy of a service's data that would leave a task writing the old one (rule D44).
 * Only its own host can stop a task in time. Another host may be cut off, and then both copies get writes.
 */

import { candidatesOf, singleTaskRequest } from '../../auction/candidates/candidates.ts';
import type { ClaimEntry } from '../../auction/claims/order.ts';
import { filterRefusal } from '../../auction/filters/index.ts';
import { taskName } from '../../auction/slots/task-name.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { HostId } from '../../base/identity.ts';
import { type Slot, slotIndex } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { hostName } from '../../membership/verdict/view.ts';
import { hasJobModeOrIsAwaited } from '../../model/autoupdate/sets.ts';
import { isGlobal, placementDemandsOf, replicasOf, type Service } from '../../model/services/read.ts';
import { volumeExists, volumeHome } from '../../model/volumes/home.ts';
import { multiHostSourcesOf, remoteVolumesOf, slotVolumes } from '../../model/volumes/of-slot.ts';
import { writableMountsOf } from '../../model/volumes/removed-folders.ts';
import { hostsWithData } from '../../model/volumes/search.ts';
import { activeClaims } from '../../network/domains/served.ts';
import { isHealthy } from '../../rows/records/claim.ts';
import {
  describeTaskVolumes,
  sourcesGainedBy,
  sourcesHiddenBy,
  versionsInUse,
} from '../../views/queries/fallback-data.ts';
import { hasFailedUpdate } from '../../views/queries/update-outcome.ts';
import { type Change, type ChangeGuard, faultsPerService } from './change.ts';

export const splitSwitchGuard: ChangeGuard = (state, change) => {
  if (change.isConfirmed) return [];
  return faultsPerService(change, ({ held, spec, part }) =>
    held && !part ? splitSwitchFault(state, change, held, spec) : null,
  );
};

function splitSwitchFault(state: State, change: Change, held: Service, spec: ServiceSpec): string | null {
  const hidden = sourcesHiddenBy(state, held, spec);
  if (hidden.length === 0 || hasJobModeOrIsAwaited(held, [])) return null;
  const next = { ...held, ...placementDemandsOf(state.table, held.id, spec), spec };
  const copies = sourcesInPlaceOf(state, held, spec, hidden);
  for (const claim of stayingWriters(state, held, spec)) {
    const obstacle = obstacleOf(state, change, next, claim, copies);
    if (obstacle === null) continue;
    const task = `${taskName(state, claim.row.id)} on ${hostName(state, claim.row.origin)}`;
    const consent = change.origin === 'file' ? '; or pass --yes to risk those writes' : '';
    return `${task} could go on writing ${shortList(hidden, 3)} after the switch, since ${obstacle}${consent}`;
  }
  return null;
}

/** Lists the new volumes and folders that the service writes in place of the hidden ones. */
function sourcesInPlaceOf(state: State, held: Service, spec: ServiceSpec, hidden: string[]): string[] {
  const before = versionsInUse(state, held).flatMap((one) => writableMountsOf(one.spec));
  const targets = before.filter(({ path }) => hidden.includes(path)).map(({ target }) => target);
  const sources = writableMountsOf(spec).flatMap(({ path, target }) =>
    targets.includes(target) ? path : [],
  );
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

/** Says why this task cannot be replaced on its own host, and what to do about it. */
function obstacleOf(state: State, change: Change, next: Service, { row }: ClaimEntry, sources: string[]) {
  const copies = sources.flatMap((source) => findCopy(state, change, next, row, source) ?? []);
  const copy = copies.find(({ host }) => host !== row.origin) ?? copies[0];
  if (!copy) return null;
  const reason = whyHostRefuses(state, next, row.id, copy.host);
  const host = hostName(state, copy.host);
  const start = change.origin === 'file' ? '' : ` and run \`shoal start ${next.name}\``;
  const all = describeTaskVolumes(state, next.spec, sources);
  const steps = `run \`shoal stop ${next.name}\`, bring ${all} up to date, then deploy again${start} (if that fails, run \`shoal rollback ${next.name}\`)`;
  const isApart = copy.host !== row.origin;
  if (reason === null) return isApart ? `${copy.name} is on ${host}: ${steps}` : null;
  // A stop could leave the service down, so it is advised only once the other host can take it.
  const then = isApart ? 'then deploy again' : `and only then ${steps}`;
  return `${host} cannot run the new version on ${copy.name} (${reason}): resolve that, ${then}`;
}

/** Returns null if the task would get an empty volume. */
function findCopy(state: State, { facts }: Change, next: Service, row: ClaimEntry['row'], source: string) {
  const { name = source } = slotVolumes(state, next, row.id).find((one) => one.source === source) ?? {};
  // Nobody searches for these, so each may be a copy that the task's host has or reaches.
  const isOnAnyHost = [...multiHostSourcesOf(next.spec), ...remoteVolumesOf(next)].includes(name);
  if (isOnAnyHost || isGlobal(next.spec)) return { name, host: row.origin };
  const found = facts?.volumes ? hostsWithData(facts.volumes, name) : [];
  const host = volumeExists(state, name) ? volumeHome(state, name) : found[0];
  return host ? { name, host } : null;
}

/** These filters read the version that runs. */
const IGNORED_FILTERS = ['data', 'together', 'pause'];

function whyHostRefuses(state: State, next: Service, slot: Slot, host: HostId): string | null {
  const candidate = candidatesOf(state).find((one) => one.host === host);
  if (!candidate) return 'it is unreachable';
  const refusal = filterRefusal(candidate, singleTaskRequest(next, slot), ...IGNORED_FILTERS);
  // A global service removes its task from a host that its constraints rule out.
  const isRemoved = isGlobal(next.spec) && refusal?.filter === 'constraint';
  return isRemoved ? null : (refusal?.reason ?? null);
}
