/** Finds the data that a rollback would hide, since its version mounts other volumes (rule C92). */

import type { RollbackOffer } from '../../base/contract/problems.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import {
  lastWorkingVersion,
  type ServiceVersion,
  serviceVersions,
  versionNumbered,
  withSetup,
} from '../../model/services/history.ts';
import { rollbackTarget } from '../../model/services/last-working.ts';
import type { Service } from '../../model/services/read.ts';
import { volumeSources, writtenSourcesOf } from '../../model/volumes/of-slot.ts';
import { updateOutcome } from '../queries/update-outcome.ts';
import { combinedChanges, deploysToUndo } from './deploys-to-undo.ts';

/** Returns the text for the `loses` of a fix, or null if the rollback keeps all data in use. */
export function rollbackLoss(state: State, service: Service, offer: RollbackOffer): string | null {
  const hidden =
    offer.type === 'stack' ? hiddenInStack(state, offer.name) : hiddenInService(state, service, offer.to);
  if (hidden.length === 0) return null;
  return `the writes to ${shortList([...new Set(hidden)], 3)}, which stay on disk but are no longer mounted`;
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

/** Lists the volumes and folders that the last version to run has written, and that the target lacks. */
function hiddenBy(state: State, service: Service, target: ServiceVersion | null | undefined): string[] {
  const former = serviceVersions(state, service.id);
  const current = former.pop();
  if (!target || !current) return [];
  const lastRun = lastWorkingVersion([...former, { ...current, ...updateOutcome(state, service) }]);
  const kept = volumeSources(withSetup(service.spec, target));
  const written = writtenSourcesOf(withSetup(service.spec, lastRun ?? current));
  return written.filter((source) => !kept.includes(source));
}
