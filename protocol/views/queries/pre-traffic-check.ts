/**
 * Lists the requests that the agent sends to a new version's container before the container gets any traffic
 * (rule C57).
 */

import { ownClaim } from '../../auction/claims/write.ts';
import { isFallbackGeneration, updateFailures } from '../../auction/slots/rollout-rows.ts';
import { desiredSlots } from '../../auction/slots/slots.ts';
import type { ObservedContainer } from '../../base/engine.ts';
import { isFrontPageWorking } from '../../base/formats/probed.ts';
import { slotService, splitClaimId } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { type Millis, nanosToMs } from '../../base/time.ts';
import type { Service } from '../../model/services/read.ts';
import { portsThatMustKeepWorking } from '../../reconcile/containers/listening.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { areRequestsWatched } from '../trial/failing-path.ts';
import { containerCheckPlan } from './checks.ts';
import { frontPagesOf, type ServedFrontPage, servedFrontPages, withMeshRoutes } from './front-pages.ts';
import { type AuthServiceTest, authServiceTests } from './visits.ts';

export interface PreTrafficCheck {
  address: string | null;
  pages: ServedFrontPage[];
  signIns: AuthServiceTest[];
  /** how long its pages may answer with status 500 */
  warmUpMs: Millis;
  /** how long its pages may leave requests unanswered */
  silentMs: Millis;
  /** the container ports of the addresses that worked before; the check waits until they are open */
  workingPorts: number[];
  /**
   * this check or a health check has already failed the update, so status 500 counts even if no old task
   * works
   */
  isRetry?: boolean;
}

const MIN_WARM_UP_MS = 30_000;

/** A published port may be unused or speak another protocol, and must then delay no update. */
const hasWorked = (state: State, service: Service, page: ServedFrontPage): boolean =>
  desiredSlots(state, service)
    .flatMap((slot) => entriesOf(state.table, 'claim', slot))
    .some(({ body }) =>
      body.probed?.pages.some(({ url, answer }) => url === page.url && isFrontPageWorking(answer)),
    );

/** A claim records a failed pre-traffic check as a failed health check. */
const hasFailedCheck = (state: State, service: Service): boolean =>
  [...updateFailures(state, service).slots]
    .flatMap((slot) => entriesOf(state.table, 'claim', slot))
    .some(
      ({ row, body }) =>
        row.group === service.generation && body.lastFailure?.reason.kind === 'never-healthy',
    );

const unservedPages = (state: State, service: Service, ports: number[]): ServedFrontPage[] =>
  withMeshRoutes(state, frontPagesOf(service))
    .filter(({ route, port }) => route || ports.includes(port))
    .map((page) => ({ ...page, service: service.name, serving: [] }));

/** Returns null if there is nothing to ask, as in a first deploy or a rollback. */
export function preTrafficCheckOf(state: State, container: ObservedContainer): PreTrafficCheck | null {
  const service = state.services.get(slotService(container.claim));
  const checked = containerCheckPlan(state, container);
  if (!service || !checked?.mustListen || !areRequestsWatched(service)) return null;
  const claim = splitClaimId(container.claim);
  if (isFallbackGeneration(service, claim.generation)) return null;
  const isRetry = hasFailedCheck(state, service);
  const served = servedFrontPages(state, service).filter(
    (page) => page.route || hasWorked(state, service, page),
  );
  const ports = ownClaim(state, claim)?.body.listenedBefore ?? [];
  const pages = isRetry && served.length === 0 ? unservedPages(state, service, ports) : served;
  const check = container.healthcheck ?? service.spec.TaskTemplate.ContainerSpec.Healthcheck;
  const warmUpMs = Math.max(MIN_WARM_UP_MS, nanosToMs(check?.StartPeriod));
  const signIns = authServiceTests(state).filter(({ ask }) => ask.mustRefuse && ask.service === service.name);
  if (pages.length + signIns.length === 0) return null;
  const silentMs = state.config.tunables.startDeadlineMs + nanosToMs(check?.StartPeriod);
  const workingPorts = portsThatMustKeepWorking(state, service, claim.slot, ports);
  return { address: checked.address, pages, signIns, warmUpMs, silentMs, workingPorts, isRetry };
}
