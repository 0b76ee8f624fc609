/** Offers a rollback in the troubles that a release may have brought after its deploy had ended well. */

import type { State } from '../../base/state.ts';
import { read } from '../../model/objects/store.ts';
import { stackDeploys } from '../../model/objects/types/stack-deploys.ts';
import { isSameMade, versionsOf } from '../../model/services/history.ts';
import type { Service } from '../../model/services/read.ts';
import { shoal } from './finding.ts';

const NEW_MS = 24 * 3_600_000;

function hasReturned(state: State, id: string): boolean {
  const former = versionsOf(state, id);
  const current = former.pop();
  return current !== undefined && former.some((version) => isSameMade(version, current));
}

/** Services that were released together go back together. Returns null for a service's first version. */
export function rollbackOffer(state: State, { id, name, stack }: Service): string | null {
  const versions = versionsOf(state, id);
  if (versions.length < 2) return null;
  // The previous version may be the bad one that the user has just left.
  if (hasReturned(state, id))
    return `the service has run this version before, so choose a version to go back to from \`${shoal('history', name)}\``;
  const lastDeploy = read(state, stackDeploys, stack ?? '')?.at(-1);
  const renewed = lastDeploy?.services.filter((one) => one.versions !== undefined) ?? [];
  const isOfLastDeploy = renewed.some(
    (one) => one.id === id && one.versions?.[1] === versions.at(-1)?.number,
  );
  const isStackName = ![...state.services.values()].some((one) => one.name === stack);
  if (stack !== null && isStackName && isOfLastDeploy && renewed.length > 1)
    return `\`${shoal('rollback', stack)}\` undoes that deploy`;
  return `\`${shoal('rollback', name)}\` goes back to the previous version`;
}

/** Adds the offer to what shoal has done. A version that the service has gone back to gets none, since it would undo that. */
export function withWayBack(state: State, service: Service, done: string | null): string | null {
  const former = versionsOf(state, service.id);
  const current = former.pop();
  if (!current?.at || state.wall - current.at > NEW_MS) return done;
  if (former.length === 0 || hasReturned(state, service.id)) return done;
  const offer = `the service was updated recently, and ${rollbackOffer(state, service)}`;
  return done === null ? offer : `${done}; ${offer}`;
}
