/** Finds a deploy that would undo one that was planned later, as after a slow build (rule C93). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { failure } from '../../base/failures/errors.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { describeSpecChanges } from '../../model/services/changes.ts';
import { latestSpec } from '../../model/services/parts.ts';
import { isTakenBack, stackDeploys } from '../../views/queries/deploys.ts';
import type { Change, ChangeGuard, ChangeStep } from './change.ts';

export const staleDeployGuard: ChangeGuard = (state, change) => {
  const { stack, plannedAt } = change;
  if (!stack || plannedAt === undefined) return [];
  const changing = changedServiceNames(change);
  const later = stackDeploys(state, stack).filter((one) => !isTakenBack(one) && one.plannedAt > plannedAt);
  return later.flatMap(({ info: { services: touched, caller, by } }) => {
    const undone = touched.find(({ service }) => changing.includes(service));
    if (!undone) return [];
    return failure(
      'STALE_VERSION',
      `${caller ?? by} began a deploy after this one, which has changed ${undone.service} already: see \`${shoalCommand('history', stack)}\`, and repeat this command if your version should replace it`,
    );
  });
};

export const changedServiceNames = ({ services, removed = [] }: Change): string[] => [
  ...services.filter(isChange).map(({ spec }) => spec.Name),
  ...removed.map(({ ownName }) => ownName),
];

/** A job that only runs again undoes nothing, so parallel deploys of single services may share it. */
function isChange({ held, spec }: ChangeStep): boolean {
  const unforced = (one: ServiceSpec): ServiceSpec => ({
    ...one,
    TaskTemplate: { ...one.TaskTemplate, ForceUpdate: 0 },
  });
  return !held || describeSpecChanges(unforced(latestSpec(held)), unforced(spec)).length > 0;
}
