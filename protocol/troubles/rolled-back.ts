/** An update has failed and was rolled back. The trouble lasts until the next version, since the service does not run what was deployed. */
import type { ServiceReport } from '../queries/services.ts';
import { type Check, shoal } from './finding.ts';

export const rolledBack: Check<ServiceReport> = (_, { service: { back }, info }) => {
  if (!back || !info.wentBack || info.update === 'paused') return null;
  return {
    kind: 'rolled-back',
    severity: 'warning',
    text: `the update of ${info.name} has failed`,
    cause: back.why || null,
    done: `shoal ${info.update === null ? 'has rolled' : 'rolls'} it back to the version before`,
    command: shoal('history', info.name),
  };
};
