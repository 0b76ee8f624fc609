/**
 * An update has failed and was rolled back. The problem lasts until the next version, since the service does
 * not run what was deployed.
 */

import type { State } from '../../base/state.ts';
import { hlcOfStamp } from '../../base/time.ts';
import { rollbackFix } from '../../base/words/rollback.ts';
import { serviceVersions, withSetup } from '../../model/services/history.ts';
import type { Service } from '../../model/services/read.ts';
import { allSourcesOf, allWrittenSourcesOf } from '../../model/volumes/of-slot.ts';
import { describeVolumesOf } from '../queries/hidden-writes.ts';
import type { ServiceReport } from '../queries/services.ts';
import { undoneStackChange } from '../trial/withdrawn.ts';
import { DEPLOY_AGAIN_FIX, type ProblemCheck, shoalCommand } from './finding.ts';
import { describeMixedReleases, rollbackOffer } from './rollback-offer.ts';

export const rolledBackProblem: ProblemCheck<ServiceReport> = (state, { service, info }) => {
  const { back, auto } = service;
  if (!back || !info.wentBack || info.update === 'paused' || undoneStackChange(state, service)) return null;
  const isAutomatic = auto?.stamp === hlcOfStamp(back.from);
  const ahead = describeMixedReleases(state, service);
  const offer = rollbackOffer(state, service);
  // The service itself is back already.
  const rollback = offer?.type === 'stack' ? offer : null;
  return {
    kind: 'rolled-back',
    severity: 'warning',
    text: `the ${isAutomatic ? 'automatic ' : ''}update of ${info.name} has failed`,
    cause: back.why || null,
    done: `shoal ${info.update === null ? 'has rolled' : 'is rolling'} it back to the previous version${isAutomatic ? ', and does not try this image again' : ''}${describeLeftWrites(state, service)}${ahead}`,
    fixes: rollback ? [rollbackFix(rollback), DEPLOY_AGAIN_FIX] : [DEPLOY_AGAIN_FIX],
    ...(rollback && { rollback }),
    command: shoalCommand('history', info.name),
  };
};

/** The failed version may have served from other volumes or folders for a while (rule D20). */
function describeLeftWrites(state: State, { id, spec, back }: Service): string {
  const failed = serviceVersions(state, id).find(
    ({ generations }) => back && generations.includes(back.from),
  );
  const written = failed ? allWrittenSourcesOf(withSetup(spec, failed)) : [];
  const left = written.filter((source) => !allSourcesOf(spec).includes(source));
  if (left.length === 0) return '';
  return `; any writes to ${describeVolumesOf(state, left)} stay on disk, but are no longer mounted`;
}
