/** Refuses new content of a shared secret or config that a failed update would keep from some of its services (rule C75). Otherwise a broker would get a new password while its clients keep the old one. */

import { viewsOf } from '../../../auction/updates/watch.ts';
import type { Failure } from '../../../base/contract/errors.ts';
import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { failure } from '../../../base/failures/errors.ts';
import type { State } from '../../../base/state.ts';
import { usesOf } from '../../../model/files/uses.ts';
import { type Content, hasContent, readContent } from '../../../model/objects/files/content.ts';
import type { Version } from '../../../model/services/history.ts';
import { isAtStop, type Service } from '../../../model/services/read.ts';
import { isHealthy } from '../../../rows/records/claim.ts';
import { updateOutcome } from '../../../views/queries/update-outcome.ts';
import type { Step } from '../../guards/change.ts';
import { keyOf } from './new-files.ts';

/** Services whose contents differ already are no reason to refuse, since the new content may be the repair. */
export function refuseSplitContent(state: State, file: Content, steps: readonly Step[]): Failure | null {
  const idIn = (TaskTemplate: ServiceSpec['TaskTemplate']): string =>
    usesOf({ TaskTemplate }).find((use) => keyOf(use) === keyOf(file))?.id ?? '';
  const updated = steps.flatMap(({ held, part }) =>
    held && part !== 'waiting' && !isAtStop(held) ? held : [],
  );
  const behind = [...state.services.values()].flatMap((service) => {
    const version = servingAfterFailure(state, service);
    if (!version || hasContent(state, idIn(version.task), file)) return [];
    const kept = readContent(state, idIn(version.task));
    const isShared = updated.some(
      (other) => other !== service && hasContent(state, idIn(other.spec.TaskTemplate), kept),
    );
    return isShared ? { name: service.name, to: version.number } : [];
  });
  if (behind.length === 0) return null;
  const names = behind.map(({ name }) => name);
  // The advice names a version, since a plain rollback might only drop a pending release.
  const rollbacks = behind.map(({ name, to }) => `\`shoal rollback ${name} --to ${to}\``);
  return failure(
    'BAD_REQUEST',
    `the shared ${keyOf(file)} was not changed, since ${names.join(', ')} would keep the old content after a failed update: run ${rollbacks.join(' and ')} (or \`shoal stop ${names.join(' ')}\`), then repeat this command`,
  );
}

/** Returns the earlier version that serves in place of one whose update has failed. */
function servingAfterFailure(state: State, service: Service): Version | undefined {
  const { updateFailure, hasData } = updateOutcome(state, service);
  if (updateFailure === undefined || isAtStop(service)) return undefined;
  // The earlier version does not start again on data that the failed one has written.
  const serves =
    !hasData || viewsOf(state, service).some(({ older }) => older.some(({ body }) => isHealthy(body)));
  return serves ? service.fallback : undefined;
}
