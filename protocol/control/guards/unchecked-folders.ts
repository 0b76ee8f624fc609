/**
 * Finds a container that would be replaced although its host has not told whether the folder that it writes
 * is still in place (rule D25).
 */

import type { HostId } from '../../base/identity.ts';
import { slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { sortedNames } from '../../membership/verdict/view.ts';
import { bindMountPlansOf } from '../../model/volumes/folders.ts';
import { claimsOfOrigin } from '../../rows/records/table.ts';
import { type ChangeGuard, type ChangeStep, faultsPerService } from './change.ts';
import type { OriginAndFacts } from './folders.ts';

/** Names the hosts that run the service, and have not answered the question about its bind mounts. */
export function uncheckedHostsOf(state: State, { held }: ChangeStep, { facts }: OriginAndFacts): string[] {
  const runsOn = (host: HostId): boolean =>
    claimsOfOrigin(state.table, host).some(
      ({ row, body }) => slotService(row.id) === held?.id && body.container !== null,
    );
  return sortedNames(state, facts?.volumes?.unjudged?.filter(runsOn) ?? []);
}

export const uncheckedFolderGuard: ChangeGuard = (state, change) =>
  faultsPerService(change, (step) => {
    const { held, spec } = step;
    if (!held || sameValue(spec.TaskTemplate, held.spec.TaskTemplate)) return null;
    const kept = bindMountPlansOf(spec).map(({ path }) => path);
    const written = bindMountPlansOf(held.spec).find(
      ({ path, isWritten }) => isWritten && kept.includes(path),
    );
    if (!written) return null;
    return uncheckedHostsOf(state, step, change).map(
      (host) =>
        `${host} did not report whether ${written.path} is still the folder that its task writes, so a new container might not find its data: try again`,
    );
  });
