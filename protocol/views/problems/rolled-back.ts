/**
 * An update has failed and was rolled back. The problem lasts until the next version, since the service does
 * not run what was deployed.
 */

import { hlcOfStamp } from '../../base/time.ts';
import { rollbackFix } from '../../base/words/rollback.ts';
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
    done: `shoal ${info.update === null ? 'has rolled' : 'is rolling'} it back to the previous version${isAutomatic ? ', and does not try this image again' : ''}${ahead}`,
    fixes: rollback ? [rollbackFix(rollback), DEPLOY_AGAIN_FIX] : [DEPLOY_AGAIN_FIX],
    ...(rollback && { rollback }),
    command: shoalCommand('history', info.name),
  };
};
