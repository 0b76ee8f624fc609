/**
 * Finds a port or domain that an update would take from another service if it failed and rolled back by
 * itself (rule C52), or that a change takes from the earlier release of another stack (rule E28).
 */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { routeKey } from '../../base/formats/route.ts';
import { STACK_LABEL } from '../../base/formats/spec.ts';
import type { State } from '../../base/state.ts';
import { describeDeferredParts } from '../../base/words/kept.ts';
import { specWithWantedAddresses } from '../../model/services/owners.ts';
import { portKey } from '../../model/services/published.ts';
import { portsOf, type Service } from '../../model/services/read.ts';
import { routesOf } from '../../model/services/routes.ts';
import { servingClaims } from '../../network/domains/served.ts';
import { awaitedServices, isReleaseStuck } from '../../views/queries/failing.ts';
import { oldReleasePartsField } from '../../views/queries/kept.ts';
import {
  type Change,
  type ChangeGuard,
  type ChangeStep,
  faultsPerService,
  type GuardFault,
  untouchedServices,
} from './change.ts';
import { domainsGuard } from './domains.ts';
import { portsGuard } from './ports.ts';
import { autoRollbackSpecs } from './upcoming.ts';

export const rollbackClashGuard: ChangeGuard = (state, change) => [
  ...clashesAfterFailure(state, change),
  ...faultsPerService(change, (step) =>
    takenFromOldOwners(state, change, step).map(
      ({ old, parts }) =>
        `it takes ${parts} from ${old.name}, which still serves there because its last deploy has not worked yet: if that is not intended, choose another address`,
    ),
  ),
];

/** An update that is still on its way frees its addresses soon, so a script may move them at once. */
export const takeoverGuard: ChangeGuard = (state, change) => {
  if (change.isConfirmed) return [];
  const isStuck = (old: Service): boolean =>
    [old, ...awaitedServices(state, old)].some((one) => isReleaseStuck(state, one));
  return faultsPerService(change, (step) =>
    takenFromOldOwners(state, change, step)
      .filter(({ old }) => isStuck(old))
      .map(
        ({ old, parts }) =>
          `it would take ${parts} from ${old.name}, which still serves there because its last deploy has failed: choose another address, or pass --yes to take it anyway`,
      ),
  );
};

const addressesOf = (spec: ServiceSpec): string[] => [
  ...portsOf(spec).map(portKey),
  ...routesOf(spec).map(routeKey),
];

/** No file asks for these addresses any more, so the guards of ports and domains let them pass. */
function takenFromOldOwners(state: State, change: Change, { held, spec }: ChangeStep) {
  const before = held ? addressesOf(specWithWantedAddresses(held)) : [];
  const gained = addressesOf(spec).filter((address) => !before.includes(address));
  if (gained.length === 0) return [];
  const strangers = untouchedServices(state, change).filter(
    ({ stack }) => stack === null || stack !== spec.Labels?.[STACK_LABEL],
  );
  return strangers.flatMap((old) => {
    const { kept = [] } = oldReleasePartsField(state, old);
    const taken = kept.filter(
      ({ kind, name }) => (kind === 'port' || kind === 'domain') && gained.includes(name),
    );
    if (taken.length === 0 || servingClaims(state, old).length === 0) return [];
    return { old, parts: describeDeferredParts(taken) };
  });
}

function clashesAfterFailure(state: State, change: Change): GuardFault[] {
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
