/**
 * Keeps a failed update from giving the services that share a secret or config different contents (rules C51,
 * C75). Otherwise a broker would get a new password while its clients keep the old one.
 */

import { slotViewsOf } from '../../../auction/updates/watch.ts';
import type { Failure } from '../../../base/contract/errors.ts';
import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { failure } from '../../../base/failures/errors.ts';
import type { State } from '../../../base/state.ts';
import { shoalCommand } from '../../../base/text/shell-word.ts';
import { fileUses, withFileVersions } from '../../../model/files/uses.ts';
import {
  isSameFileContent,
  readFileContent,
  type StoredFileContent,
} from '../../../model/objects/files/content.ts';
import { isStopped, type Service } from '../../../model/services/read.ts';
import type { Release } from '../../../model/services/releases/record.ts';
import { isAskedFor } from '../../../model/services/releases/record.ts';
import { isHealthy } from '../../../rows/records/claim.ts';
import { updateOutcome } from '../../../views/queries/update-outcome.ts';
import type { ChangeStep } from '../../guards/change.ts';
import { fileKey } from './new-files.ts';

/**
 * Refuses new content that some services would not get. Those whose contents differ already are no reason to
 * refuse, since the new content may be the repair.
 */
export function refuseSplitFileContent(
  state: State,
  file: StoredFileContent,
  steps: readonly ChangeStep[],
): Failure | null {
  const idIn = (TaskTemplate: ServiceSpec['TaskTemplate']): string =>
    fileUses({ TaskTemplate }).find((use) => fileKey(use) === fileKey(file))?.id ?? '';
  const updated = steps.flatMap(({ held, part }) =>
    held && part !== 'waiting' && !isStopped(held) ? held : [],
  );
  const behind = [...state.services.values()].flatMap((service) => {
    const version = servingAfterFailure(state, service);
    if (!version || isSameFileContent(state, idIn(version.task), file)) return [];
    const kept = readFileContent(state, idIn(version.task));
    const isShared = updated.some(
      (other) => other !== service && isSameFileContent(state, idIn(other.spec.TaskTemplate), kept),
    );
    return isShared ? { name: service.name, to: version.number } : [];
  });
  if (behind.length === 0) return null;
  const names = behind.map(({ name }) => name);
  // The advice names a version, since a plain rollback might only drop a pending release.
  const rollbacks = behind.map(({ name, to }) => `\`${shoalCommand('rollback', name, '--to', to)}\``);
  return failure(
    'BAD_REQUEST',
    `the shared ${fileKey(file)} was not changed, since ${names.join(', ')} would keep the old content after a failed update: run ${rollbacks.join(' and ')} (or \`${shoalCommand('stop', ...names)}\`), then repeat this command`,
  );
}

/** Returns the earlier version that serves in place of one whose update has failed. */
function servingAfterFailure(state: State, service: Service): Release | undefined {
  const { updateFailure, hasData } = updateOutcome(state, service);
  if (updateFailure === undefined || isStopped(service)) return undefined;
  // The earlier version does not start again on data that the failed one has written.
  const serves =
    !hasData || slotViewsOf(state, service).some(({ older }) => older.some(({ body }) => isHealthy(body)));
  return serves ? service.fallback : undefined;
}

/**
 * A stack's rollback may lead a service past a failed release that came before the deploy `firstId`. The
 * service then keeps the files of that release which others keep too. `lasting`: the stack's services,
 * without its jobs.
 */
export function withSharedFiles<Step extends { held: Service; spec: ServiceSpec }>(
  returning: readonly Step[],
  lasting: readonly Service[],
  firstId: string,
): Step[] {
  const specAfter = (held: Service) => (returning.find((one) => one.held === held) ?? held).spec;
  const staying = lasting.flatMap((held) => fileUses(specAfter(held)).map(({ id }) => id));
  return returning.map((step) => {
    const skipped = step.held.releases.findLast((one) => one.id < firstId && isAskedFor(one));
    const kept = fileUses(step.held.spec).filter(
      ({ id }) =>
        staying.includes(id) &&
        skipped &&
        fileUses({ TaskTemplate: skipped.task }).some((use) => use.id === id),
    );
    const spec = withFileVersions(
      step.spec,
      (use) => (kept.find((one) => fileKey(one) === fileKey(use)) ?? use).id,
    );
    return { ...step, spec };
  });
}
