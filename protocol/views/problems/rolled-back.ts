/** An update has failed and was rolled back. The problem lasts until the next version, since the service does not run what was deployed. */

import { stampedAt } from '../../base/time.ts';
import { rollbackFix } from '../../base/words/rollback.ts';
import type { ServiceReport } from '../queries/services.ts';
import { undoneChange } from '../trial/withdrawn.ts';
import { type Check, NEW_VERSION, shoal } from './finding.ts';
import { rollbackOffer, twoReleasesText } from './way-back.ts';

export const rolledBack: Check<ServiceReport> = (state, { service, info }) => {
  const { back, auto } = service;
  if (!back || !info.wentBack || info.update === 'paused' || undoneChange(state, service)) return null;
  const isAutomatic = auto?.stamp === stampedAt(back.from);
  const ahead = twoReleasesText(state, service);
  const offer = rollbackOffer(state, service);
  // The service itself is back already.
  const rollback = offer?.type === 'stack' ? offer : null;
  return {
    kind: 'rolled-back',
    severity: 'warning',
    text: `the ${isAutomatic ? 'automatic ' : ''}update of ${info.name} has failed`,
    cause: back.why || null,
    done: `shoal ${info.update === null ? 'has rolled' : 'is rolling'} it back to the previous version${isAutomatic ? ', and does not try this image again' : ''}${ahead}`,
    fixes: rollback ? [rollbackFix(rollback), NEW_VERSION] : [NEW_VERSION],
    ...(rollback && { rollback }),
    command: shoal('history', info.name),
  };
};
