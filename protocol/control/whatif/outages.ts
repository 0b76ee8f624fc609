/** Finds the services, domains and published ports at which no task would answer. */

import type { ClaimEntry } from '../../auction/claims/order.ts';
import { wantedVersionClaims } from '../../auction/slots/rollout-rows.ts';
import { desiredSlots } from '../../auction/slots/slots.ts';
import type { Outage } from '../../base/contract/whatif.ts';
import { type Slot, slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { hostState, isDrained, knownHosts } from '../../membership/verdict/view.ts';
import { hasJobMode, isGlobal, isStopped, portsOf, type Service } from '../../model/services/read.ts';
import { routesOf } from '../../model/services/routes.ts';
import { remoteVolumesOf } from '../../model/volumes/of-slot.ts';
import { isPublicEntrance } from '../../network/domains/entrances.ts';
import type { Domain } from '../../network/domains/routes.ts';
import { isHealthy } from '../../rows/records/claim.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { isClaimRunning, type TaskFate } from './tasks.ts';

/** A task that is still starting counts, unless it has failed before. */
const isServing = (trial: State, claim: ClaimEntry): boolean =>
  isClaimRunning(trial, claim) &&
  !isDrained(trial, claim.row.origin) &&
  (isHealthy(claim.body) || !claim.body.lastFailure);

/** A migration may be a plain service with `restart: "no"`. */
function isFinishedJob(trial: State, service: Service): boolean {
  const slots = desiredSlots(trial, service);
  const hasEndedWell = (slot: Slot): boolean =>
    wantedVersionClaims(trial, service, slot).some(({ body }) => body.finished && body.exitCode === 0);
  const hasFinished = slots.length > 0 && slots.every(hasEndedWell);
  const mayServe = portsOf(service.spec).length > 0 || routesOf(service.spec).length > 0;
  return hasFinished && !mayServe;
}

/** Returns null if the service answers all the time, or is not meant to answer. */
function outageOf(
  trial: State,
  service: Service,
  fates: readonly TaskFate[],
): Pick<Outage, 'isBrief'> | null {
  if (
    hasJobMode(service.spec) ||
    isStopped(service) ||
    (!isGlobal(service.spec) && service.slots.length === 0)
  )
    return null;
  if (isFinishedJob(trial, service)) return null;
  const paused = fates.flatMap(({ slot, outcome }) => (outcome === 'paused' ? slot : []));
  const claims = desiredSlots(trial, service)
    .filter((slot) => !paused.includes(slot))
    .flatMap((slot) => entriesOf(trial.table, 'claim', slot));
  if (claims.some((claim) => isServing(trial, claim))) return null;
  if (!fates.some(({ serves }) => serves)) return { isBrief: false };
  // A drained host serves until the replacement does, unless both would write the same volume.
  const isHandedOver =
    remoteVolumesOf(service).length === 0 && fates.some(({ serves, isLeaving }) => serves && isLeaving);
  return isHandedOver ? null : { isBrief: true };
}

export function outagesIn(trial: State, domains: readonly Domain[], fates: readonly TaskFate[]): Outage[] {
  const fatesOf = Map.groupBy(fates, ({ slot }) => slotService(slot));
  const outages = new Map<Service, Pick<Outage, 'isBrief'>>();
  for (const service of trial.services.values()) {
    const outage = outageOf(trial, service, fatesOf.get(service.id) ?? []);
    if (outage) outages.set(service, outage);
  }
  const ofServices = [...outages].flatMap(([{ name: service, spec }, outage]): Outage[] => [
    { type: 'service', name: service, service, ...outage },
    ...portsOf(spec).flatMap(({ PublishedPort, Protocol = 'tcp' }): Outage[] =>
      PublishedPort ? [{ type: 'port', name: `${PublishedPort}/${Protocol}`, service, ...outage }] : [],
    ),
  ]);
  const isProxied = knownHosts(trial).some(
    (host) => !['failed', 'left'].includes(hostState(trial, host)) && isPublicEntrance(trial, host),
  );
  const ofDomains = domains
    .flatMap(({ routes }) => routes)
    .flatMap(({ name, path, service, redirect }): Outage[] => {
      const outage = isProxied ? redirect === null && outages.get(service) : { isBrief: false };

      return outage && !isStopped(service)
        ? [{ type: 'domain', name: `${name}${path}`, service: service.name, ...outage }]
        : [];
    });
  return [...ofDomains, ...ofServices.sort((a, b) => (a.type + a.name < b.type + b.name ? -1 : 1))];
}
