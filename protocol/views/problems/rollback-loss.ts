/** Finds the data that a rollback would hide, since its version mounts other volumes (rule C92). */

import type { RollbackOffer } from '../../base/contract/problems.ts';
import type { State } from '../../base/state.ts';
import { type ServiceVersion, versionNumbered, withSetup } from '../../model/services/history.ts';
import { rollbackTarget } from '../../model/services/last-working.ts';
import type { Service } from '../../model/services/read.ts';
import { sourcesHiddenBy } from '../queries/fallback-data.ts';
import { hiddenWritesText } from '../queries/hidden-writes.ts';
import { combinedChanges, deploysToUndo } from './deploys-to-undo.ts';
import { renamesToUndo, sourcesHiddenByRename } from './undone-renames.ts';

/** Returns the text for the `loses` of a fix, or undefined if the rollback keeps all data in use. */
export function rollbackLoss(state: State, service: Service, offer: RollbackOffer): string | undefined {
  const hidden =
    offer.type === 'stack' ? hiddenInStack(state, offer.name) : hiddenInService(state, service, offer.to);
  const renames = offer.type === 'stack' ? renamesToUndo(state, offer.name) : [];
  return hiddenWritesText(state, [...hidden, ...renames.flatMap((one) => sourcesHiddenByRename(state, one))]);
}

function hiddenInService(state: State, service: Service, to: number | undefined): string[] {
  if (to !== undefined) return hiddenBy(state, service, versionNumbered(state, service.id, to));
  // A plain rollback only drops a release that still waits.
  return service.next?.spec ? [] : hiddenBy(state, service, rollbackTarget(state, service));
}

const hiddenInStack = (state: State, stack: string): string[] =>
  combinedChanges(deploysToUndo(state, stack)).flatMap(({ id, versions: [before] = [] }) => {
    const service = state.services.get(id);
    if (!service || before === undefined) return [];
    return hiddenBy(state, service, versionNumbered(state, id, before));
  });

const hiddenBy = (state: State, service: Service, target: ServiceVersion | null | undefined): string[] =>
  target ? sourcesHiddenBy(state, service, withSetup(service.spec, target)) : [];
