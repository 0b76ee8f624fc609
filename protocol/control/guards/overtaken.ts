/** Finds a deploy that would undo one that was planned later, as after a slow build (rule C93). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { failure } from '../../base/failures/errors.ts';
import { hlcFromWall } from '../../base/time.ts';
import { read } from '../../model/objects/store.ts';
import { stackDeploys } from '../../model/objects/types/stack-deploys.ts';
import { changesOf } from '../../model/services/changes.ts';
import type { Guard, Step } from './change.ts';

export const overtaken: Guard = (state, { stack, plannedAt, services, removed = [] }) => {
  if (!stack || plannedAt === undefined) return [];
  const changing = [
    ...services.filter(isChange).map(({ spec }) => spec.Name),
    ...removed.map(({ ownName }) => ownName),
  ];
  const later = (read(state, stackDeploys, stack) ?? []).filter(
    (deploy) => !deploy.undone && (deploy.plannedAt ?? hlcFromWall(deploy.at)) > plannedAt,
  );
  return later.flatMap(({ services: touched, caller, by }) => {
    const undone = touched.find(({ service }) => changing.includes(service));
    if (!undone) return [];
    return failure(
      'STALE_VERSION',
      `${caller ?? by} began a deploy after this one, which has changed ${undone.service} already: see \`shoal history ${stack}\`, and repeat this command if your version should replace it`,
    );
  });
};

/** A job that only runs again undoes nothing, so parallel deploys of single services may share it. */
function isChange({ held, spec }: Step): boolean {
  const unforced = (one: ServiceSpec): ServiceSpec => ({
    ...one,
    TaskTemplate: { ...one.TaskTemplate, ForceUpdate: 0 },
  });
  return !held || changesOf(unforced(held.next?.spec ?? held.spec), unforced(spec)).length > 0;
}
