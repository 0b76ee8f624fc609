/** Finds a port or domain that a change takes from the earlier release of another stack (rule E28). */

import type { DeferredRemoval } from '../../base/contract/results.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { routeKey } from '../../base/formats/route.ts';
import { STACK_LABEL } from '../../base/formats/spec.ts';
import type { State } from '../../base/state.ts';
import { describeDeferredParts } from '../../base/words/kept.ts';
import { specWithWantedAddresses } from '../../model/services/owners.ts';
import { portKey } from '../../model/services/published.ts';
import { ingressPortsOf, portsOf, type Service } from '../../model/services/read.ts';
import { isOpen } from '../../model/services/releases/record.ts';
import { wayBack } from '../../model/services/releases/way-back.ts';
import { routesOf } from '../../model/services/routes.ts';
import { servedReleases, servingClaims } from '../../network/domains/served.ts';
import {
  type Change,
  type ChangeGuard,
  type ChangeStep,
  faultsPerService,
  untouchedServices,
} from './change.ts';

/** An undo passes no guard, so the old owner must be able to count on its addresses. */
export const takeoverGuard: ChangeGuard = (state, change) =>
  faultsPerService(change, (step) =>
    takenFromOldOwners(state, change, step).map(
      ({ old, parts }) =>
        `it would take ${parts} from ${old.name}, which keeps that because its last deploy has not worked: wait for that, or choose another address`,
    ),
  );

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
    const taken = formerAddresses(state, old).filter(({ name }) => gained.includes(name));
    return taken.length > 0 ? { old, parts: describeDeferredParts(taken) } : [];
  });
}

/** Lists the addresses that a service still answers at, or that an undo would give back to it. */
function formerAddresses(state: State, old: Service): DeferredRemoval[] {
  const open = old.releases.find((one) => isOpen(one) && !one.undo && !one.isNew && !one.wasDown);
  const back = open && wayBack(old.releases, open)?.spec;
  const served =
    servingClaims(state, old).length > 0 ? servedReleases(state, old).map(({ spec }) => spec) : [];
  const specs = back ? [...served, back] : served;
  const wanted = addressesOf(specWithWantedAddresses(old));
  const named = (kind: 'port' | 'domain', names: string[]): DeferredRemoval[] =>
    [...new Set(names)].filter((name) => !wanted.includes(name)).map((name) => ({ kind, name }));
  return [
    ...named('port', specs.flatMap(ingressPortsOf).map(portKey)),
    ...named('domain', specs.flatMap(routesOf).map(routeKey)),
  ];
}
