/**
 * Finds a port or domain that an update would take from another service if it failed and rolled back by
 * itself (rule C52).
 */

import type { State } from '../../base/state.ts';
import type { Change, GuardFault } from './change.ts';
import { domainsGuard } from './domains.ts';
import { portsGuard } from './ports.ts';
import { autoRollbackSpecs } from './upcoming.ts';

export function rollbackClashGuard(state: State, change: Change): GuardFault[] {
  return change.services.flatMap((step) =>
    (step.held ? autoRollbackSpecs(state, step.held, step.spec) : []).flatMap((spec) => {
      const back = { held: step.held, spec };
      // The step comes last, since `ports` compares each service with those before it.
      const services = [...change.services.filter((other) => other !== step), back];
      const rolledBack: Change = { ...change, origin: 'rollback', services };
      const faults = [...portsGuard(state, rolledBack, [back]), ...domainsGuard(state, rolledBack, [back])];
      return faults.map((fault) => ({
        ...fault,
        message: `${fault.message}. This matters only if the update fails and rolls back`,
      }));
    }),
  );
}
