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
import { slotIndex } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { hostName } from '../../membership/verdict/view.ts';
import { isGlobal, placementDemandsOf, replicasOf, type Service } from '../../model/services/read.ts';
import { volumeExists, volumeHome } from '../../model/volumes/home.ts';
import { slotVolumes, writtenSourcesOf } from '../../model/volumes/of-slot.ts';
import { hostsWithData } from '../../model/volumes/search.ts';
import { servingClaims } from '../../network/domains/served.ts';
import { sourcesGainedBy, sourcesHiddenBy } from '../../views/queries/fallback-data.ts';
import { isJobOrHasEnded } from '../../views/queries/runs-once.ts';
import { type Change, type ChangeGuard, faultsPerService } from './change.ts';

export const splitSwitchGuard: ChangeGuard = (state, change) => {
  if (change.dropsDomains) return [];
  return faultsPerService(change, ({ held, spec, part }) =>
    held && !part ? splitSwitchFault(state, change, held, spec) : null,
  );
};

function splitSwitchFault(state: State, change: Change, held: Service, spec: ServiceSpec): string | null {
  const hidden = sourcesHiddenBy(state, held, spec);
  if (hidden.length === 0 || isGlobal(held.spec) !== isGlobal(spec)) return null;
  if (isJobOrHasEnded(state, held, [])) return null;
  const next = { ...held, ...placementDemandsOf(state.table, held.id, spec), spec };
  const gained = sourcesGainedBy(state, held, spec).filter((one) => writtenSourcesOf(spec).includes(one));
  const staying = servingClaims(state, held).filter(
    ({ row }) => isGlobal(spec) || Number(slotIndex(row.id)) <= replicasOf(spec),
  );
  for (const claim of staying) {
    const obstacle = obstacleOf(state, change, next, claim, gained);
    if (obstacle === null) continue;
    const task = `${taskName(state, claim.row.id)} on ${hostName(state, claim.row.origin)}`;
    const consent = change.origin === 'file' ? '; or pass --yes to risk those writes' : '';
    return `${task} could go on writing ${shortList(hidden, 3)} after the switch, since ${obstacle}${consent}`;
  }
  return null;
}

/** Says why this task cannot be replaced on its own host, and what to do about it. */
function obstacleOf(state: State, change: Change, next: Service, { row }: ClaimEntry, gained: string[]) {
  const volumes = slotVolumes(state, next, row.id).filter(({ source }) => gained.includes(source));
  // Nobody searches for the volumes of a global service, so any of them may be a copy.
  const copies = volumes
    .map(({ name }) => ({ name, hosts: isGlobal(next.spec) ? [row.origin] : holdersOf(state, change, name) }))
    .filter(({ hosts }) => hosts.length > 0);
  if (copies.length === 0) return null;
  const apart = copies.find(({ hosts }) => !hosts.includes(row.origin));
  if (apart) {
    const start = change.origin === 'file' ? '' : ` and run \`shoal start ${next.name}\``;
    return `${apart.name} is on ${hostName(state, apart.hosts[0]!)}: run \`shoal stop ${next.name}\`, bring ${apart.name} up to date, then deploy again${start}`;
  }
  const reason = whyHostRefuses(state, next, row);
  return reason && `that host cannot take the new version (${reason}): resolve that, then deploy again`;
}

function holdersOf(state: State, { facts }: Change, volume: string): HostId[] {
  const home = volumeExists(state, volume) ? volumeHome(state, volume) : null;
  if (home !== null) return [home];
  return facts?.volumes ? hostsWithData(facts.volumes, volume) : [];
}

/** These filters read the version that runs. */
const OF_PRESENT_VERSION = ['data', 'together', 'pause'];

function whyHostRefuses(state: State, next: Service, { id, origin }: ClaimEntry['row']): string | null {
  const candidate = candidatesOf(state).find(({ host }) => host === origin);
  const refusal = candidate && filterRefusal(candidate, singleTaskRequest(next, id), ...OF_PRESENT_VERSION);
  // A global service removes its task from a host that its constraints rule out.
  const isRemoved = isGlobal(next.spec) && refusal?.filter === 'constraint';
  return isRemoved ? null : (refusal?.reason ?? null);
}
