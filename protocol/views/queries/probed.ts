/** Says what a host is to probe, and reads the results from the claims (rule E24). */

import type { ClaimEntry } from '../../auction/claims/order.ts';
import { ownClaim } from '../../auction/claims/write.ts';
import { stackMates } from '../../auction/start-order/dependency-down.ts';
import { slotViewsOf } from '../../auction/updates/watch.ts';
import type { ObservedContainer } from '../../base/engine.ts';
import { type FrontPageProbes, NO_FRONT_PAGE_PROBES } from '../../base/formats/probed.ts';
import { hash32 } from '../../base/random.ts';
import { slotService, splitClaimId } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { isOnHostNetwork } from '../../model/services/options/network-mode.ts';
import type { Service } from '../../model/services/read.ts';
import type { Domain } from '../../network/domains/routes.ts';
import { type ClaimBody, isHealthy } from '../../rows/records/claim.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { latestStackReleaseId } from '../trial/failing-path.ts';
import { type FrontPageRequest, frontPagesOf, visitorRejectionText, withMeshRoutes } from './front-pages.ts';

export interface FrontPageProbePlan extends Pick<FrontPageProbes, 'key' | 'release'> {
  address: string;
  isRollback: boolean;
  pages(): FrontPageRequest[];
}

export interface ProbedTask {
  claim: ClaimEntry;
  /** its host has yet to probe it in the present state of the stack */
  isAwaited: boolean;
  results: (FrontPageProbes['pages'][number] & { page: FrontPageRequest })[];
}

const serves = ({ run, finished }: ClaimBody): boolean => isHealthy({ run }) && !finished;

/** True if the service has no serving task, and one is starting that has not failed so far. */
function isOnlyStarting(state: State, service: Service): boolean {
  const claims = slotViewsOf(state, service).flatMap(({ holder, older }) => [holder ?? [], older].flat());
  const isFresh = ({ body }: ClaimEntry) => body.reason?.kind === 'not-healthy-yet' && !body.lastFailure;
  return claims.some(isFresh) && !claims.some(({ body }) => serves(body));
}

/**
 * Returns a fingerprint of the stack's state. A page also fails through its backends, so it is probed again
 * when a service of its stack gets a version, starts or ends. Returns null while one is starting: after a
 * failed request, a proxy such as nginx would avoid it for ten seconds.
 */
function stageOf(state: State, service: Service): string | null {
  const mates = stackMates(state, service);
  if (mates.some((mate) => !mate.schedule && isOnlyStarting(state, mate))) return null;
  const stages = mates
    .filter(({ schedule }) => !schedule)
    .map((mate) => {
      const views = slotViewsOf(state, mate);
      const serving = views.flatMap(({ holder }) => (holder && serves(holder.body) ? holder.body : []));
      const hasOlder = views.some(({ older }) => older.length > 0);
      return [
        mate.generation,
        hasOlder,
        serving.length > 0,
        serving.some(({ listening }) => listening),
      ].join();
    });
  return [latestStackReleaseId(mates), ...stages.sort()].join();
}

/** A result counts for as long as this number stays the same. All hosts compute the same number. */
function probeKey(
  stage: string,
  pages: FrontPageRequest[],
  { listening, isNotListening }: ClaimBody,
): number {
  const open = pages.map(({ port }) => listening?.includes(port));
  return hash32(JSON.stringify([stage, pages, open, isNotListening])) >>> 0;
}

function claimOf(state: State, { claim, name }: ObservedContainer): ClaimBody | undefined {
  const body = ownClaim(state, splitClaimId(claim))?.body;
  return body?.container === name && serves(body) ? body : undefined;
}

/**
 * Returns what the claims know when the agent first sees a container: its own result, and the latest one of
 * its slot.
 */
export function recordedProbeResults(state: State, container: ObservedContainer) {
  const claims = entriesOf(state.table, 'claim', splitClaimId(container.claim).slot);
  const results = claims.flatMap(({ body }) => body.probed ?? []);
  const inherited = results.sort((a, b) => (a.release < b.release ? -1 : 1)).at(-1);
  return { probed: claimOf(state, container)?.probed ?? NO_FRONT_PAGE_PROBES, inherited };
}

/**
 * The returned function gives null for a container with nothing to probe. It looks at each stack only once.
 */
export function frontPageProbePlanner(
  state: State,
): (container: ObservedContainer) => FrontPageProbePlan | null {
  const stages = new Map<string, string | null>();
  return (container) => {
    const service = state.services.get(slotService(container.claim));
    const pages = service ? frontPagesOf(service) : [];
    const body = pages.length > 0 && claimOf(state, container);
    const address = service && body && addressOf(service, body);
    if (!service || !body || !address) return null;
    const stack = service.stack ?? service.id;
    const stage = stages.get(stack) ?? stageOf(state, service);
    stages.set(stack, stage);
    if (stage === null) return null;
    return {
      address,
      key: probeKey(stage, pages, body),
      release: latestStackReleaseId(stackMates(state, service)),
      isRollback: service.isRollback,
      pages: () => withMeshRoutes(state, pages),
    };
  };
}

const addressOf = ({ spec }: Service, { address }: ClaimBody): string | null =>
  isOnHostNetwork(spec) ? '127.0.0.1' : address;

/** Lists the serving tasks of the wanted version. */
export function probedTasks(
  state: State,
  service: Service,
  views = slotViewsOf(state, service),
): ProbedTask[] {
  const claims = views.flatMap(({ holder }) => (holder && serves(holder.body) ? holder : []));
  const pages = claims.some(({ body }) => body.probed) ? frontPagesOf(service) : [];
  const stage = pages.length > 0 ? stageOf(state, service) : null;
  return claims.map((claim) => {
    const { probed } = claim.body;
    if (!probed || stage === null || !addressOf(service, claim.body))
      return { claim, isAwaited: false, results: [] };
    if (probed.key !== probeKey(stage, pages, claim.body)) return { claim, isAwaited: true, results: [] };
    const results = probed.pages.flatMap((result, at) => (pages[at] ? { ...result, page: pages[at] } : []));
    return { claim, isAwaited: false, results };
  });
}

export const frontPageProbeResults = (state: State, service: Service): ProbedTask['results'] =>
  frontPagesOf(service).length > 0 ? probedTasks(state, service).flatMap(({ results }) => results) : [];

/** Says why an application turns the visitors of a domain away. */
export function domainRejectionMessage(state: State, { name, routes }: Domain): string | null {
  const texts = [...new Set(routes.map(({ service }) => service))].flatMap((service) =>
    frontPageProbeResults(state, service)
      .filter(({ page }) => page.name === name)
      .flatMap(({ page, answer }) => visitorRejectionText(service.name, page, answer) ?? []),
  );
  return texts[0] ?? null;
}
