/**
 * Tells which parts of an earlier release are still in use, although the last file no longer has them
 * (rules E28, C91).
 */

import type { DeferredRemoval } from '../../base/contract/results.ts';
import type { ReleaseOutcome } from '../../base/contract/services.ts';
import { withoutDigest } from '../../base/formats/image-name.ts';
import { routeKey } from '../../base/formats/route.ts';
import type { State } from '../../base/state.ts';
import { aliasesOf, networksOf } from '../../model/services/attachments.ts';
import { activeAliasesOf, reachedNetworksOf } from '../../model/services/deferred.ts';
import { specImage } from '../../model/services/image.ts';
import { specWithWantedAddresses } from '../../model/services/owners.ts';
import { portKey, publishedAddresses } from '../../model/services/published.ts';
import { ingressPortsOf, type Service } from '../../model/services/read.ts';
import { versionNumbers } from '../../model/services/releases/numbers.ts';
import { specOfTask } from '../../model/services/releases/of-task.ts';
import {
  routesOfReleases,
  servedPorts,
  servedReleases,
  servingClaims,
} from '../../network/domains/served.ts';

function keptParts(state: State, service: Service): DeferredRemoval[] {
  const { name, stack, earlier, deferred, next } = service;
  if (!earlier?.length && !deferred && !next?.spec) return [];
  const file = {
    stack,
    spec: next?.spec && !deferred?.pruned ? next.spec : specWithWantedAddresses(service),
  };
  const releases = servedReleases(state, service);
  const Ports = servedPorts(releases);
  const addresses = publishedAddresses(file.spec);
  const partsOf = (
    kind: DeferredRemoval['kind'],
    served: string[],
    asked: string[] = [],
  ): DeferredRemoval[] => served.filter((one) => !asked.includes(one)).map((one) => ({ kind, name: one }));
  return [
    ...partsOf('service', deferred?.pruned && !service.back ? [name] : []),
    ...partsOf('port', ingressPortsOf({ EndpointSpec: { Ports } }).map(portKey), addresses),
    ...partsOf('domain', routesOfReleases(releases).map(routeKey), addresses),
    ...partsOf('network', reachedNetworksOf(service), networksOf(file)),
    ...partsOf('alias', activeAliasesOf(service), aliasesOf(file)),
  ];
}

/** Returns the key `kept` of an answer, which is absent if nothing is kept. */
export function oldReleasePartsField(
  state: State,
  service: Service | undefined,
): { kept?: DeferredRemoval[] } {
  const kept = service ? keptParts(state, service) : [];
  return kept.length > 0 ? { kept } : {};
}

/** Finds a release that serves in place of the one that was asked for. */
export function servingOldRelease(state: State, service: Service): ReleaseOutcome['serving'] {
  const { id, generation, alike, back, next } = service;
  const isBehind = back !== undefined || next?.spec !== undefined;
  const serving = servingClaims(state, service)
    .map(({ row }) => row.group)
    .find((one) => isBehind || (one !== generation && !alike.includes(one)));
  const version = serving && versionNumbers(state, id).get(serving);
  if (!serving || !version) return undefined;
  return { version, image: withoutDigest(specImage(specOfTask(state.table, service, serving))) };
}
