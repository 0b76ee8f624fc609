/** Says what visitors get at each domain and published port, from tasks and counted requests (rule E29). */

import { isAnyJob } from '../../auction/jobs/former-runs.ts';
import { isStateful } from '../../auction/slots/rollout-rows.ts';
import type { SlotView } from '../../auction/slots/slots.ts';
import { exitsOnPurpose, stackMates, withDependencies } from '../../auction/start-order/dependency-down.ts';
import { slotViewsOf } from '../../auction/updates/watch.ts';
import type { Problem } from '../../base/contract/problems.ts';
import type { PortConfig } from '../../base/contract/spec.ts';
import type { DomainOrPortHealth } from '../../base/contract/status.ts';
import { problemSubjectId } from '../../base/formats/problem-kinds.ts';
import { routeKey } from '../../base/formats/route.ts';
import { MAX_LISTEN_PORTS } from '../../base/reasons/reason.ts';
import type { State } from '../../base/state.ts';
import { hasProxy } from '../../membership/verdict/proxies.ts';
import { hostBody, hostState, liveHosts } from '../../membership/verdict/view.ts';
import { portsOf } from '../../model/services/parts.ts';
import { portKey } from '../../model/services/published.ts';
import { isOneOff, type Service } from '../../model/services/read.ts';
import { routesOf } from '../../model/services/routes.ts';
import { certificateOf } from '../../network/domains/documents.ts';
import { entrancesDownFault } from '../../network/domains/entrances.ts';
import { type Domain, domainsOf, type ServiceRoute } from '../../network/domains/routes.ts';
import {
  isStoppedOrScaledToZero,
  servedPorts,
  servedReleases,
  servingClaims,
} from '../../network/domains/served.ts';
import { domainUnreachableFault } from '../../network/domains/visits.ts';
import type { ClaimBody } from '../../rows/records/claim.ts';
import { unlistenedRoutePorts } from '../queries/closed-ports.ts';
import { domainRejectionMessage, frontPageProbeResults } from '../queries/probed.ts';
import { writesDatabase } from '../queries/second-server.ts';
import { unopenedPorts } from '../queries/services.ts';
import { hostsWithAlarm } from './requests-fail.ts';

type Verdict = Pick<DomainOrPortHealth, 'health' | 'reason'>;

const SERVING: Verdict = { health: 'serving', reason: null };
const STOPPED: Verdict = { health: 'stopped', reason: null };
const down = (reason: string): Verdict => ({ health: 'down', reason });
const failing = (reason: string): Verdict => ({ health: 'failing', reason });
const atRisk = (reason: string): Verdict => ({ health: 'at-risk', reason });

const runsAlways = (state: State, service: Service): boolean =>
  !isOneOff(service) && !isAnyJob(state, service);

/** Returns null if the service has a healthy task, or needs none. */
function whyMissing(state: State, service: Service): string | null {
  if (isStoppedOrScaledToZero(service)) return `${service.name} is stopped`;
  const serving = servingClaims(state, service).filter(({ body }) => !body.finished);
  if (serving.some(({ row }) => hostState(state, row.origin) === 'alive')) return null;
  if (serving.length > 0) return `${service.name} runs only on hosts that are not responding`;
  const lacksTask = (view: SlotView): boolean => !exitsOnPurpose(view) || Boolean(view.holder?.body.exitCode);
  return slotViewsOf(state, service).some(lacksTask) ? `${service.name} has no healthy task` : null;
}

/**
 * Many files leave `depends_on` out, so requests may need any service of the stack that does not depend on
 * this one. One that was switched off on purpose counts only if it may be a database.
 */
function possibleBackends(state: State, service: Service): Service[] {
  const stack = stackMates(state, service);
  const declared = withDependencies(service, stack);
  function mayBeNeeded(one: Service): boolean {
    if (declared.has(one)) return true;
    if (isStoppedOrScaledToZero(one)) return isStateful(state, one) && one.dependsOn.length === 0;
    return !withDependencies(one, stack).has(service);
  }
  return stack.filter((one) => runsAlways(state, one) && mayBeNeeded(one));
}

/** A service with a port or domain is an app of its own, unless it is a database or `depends_on` names it. */
export function neededServices(state: State, service: Service): Service[] {
  const declared = withDependencies(service, stackMates(state, service));
  const isApp = ({ spec }: Service): boolean =>
    portsOf(spec).length + routesOf(spec).length > 0 && !writesDatabase(state, spec);
  return possibleBackends(state, service).filter((one) => declared.has(one) || !isApp(one));
}

/** A service with data is likelier to be the cause than a worker that misses it too. */
const whyOneIsMissing = (state: State, services: Service[]): string | undefined =>
  services
    .toSorted((a, b) => Number(isStateful(state, b)) - Number(isStateful(state, a)))
    .flatMap((one) => whyMissing(state, one) ?? [])[0];

/** Returns the verdict for those addresses of a service at which a task accepts connections. */
function judgeService(state: State, service: Service): Verdict {
  if (isStoppedOrScaledToZero(service)) return STOPPED;
  const missing = whyOneIsMissing(state, neededServices(state, service));
  if (missing) return atRisk(missing);
  const hasErrorPage = frontPageProbeResults(state, service).some(
    ({ answer }) => answer.flaw === 'server-error',
  );
  return hasErrorPage ? atRisk(`the front page of ${service.name} answers with an error`) : SERVING;
}

const unreached = ({ name }: Service): Verdict => down(`no task of ${name} accepts connections`);

const tasksInService = (state: State, { id }: Service) => state.zone.services.get(id)?.tasks ?? [];

function mayListen({ listening, isNotListening }: ClaimBody, port: number): boolean {
  if (!listening) return !isNotListening;
  return listening.includes(port) || listening.length >= MAX_LISTEN_PORTS;
}

function judgePort(state: State, service: Service, port: PortConfig, ofService: Verdict): Verdict {
  if (ofService === STOPPED) return STOPPED;
  const { PublishedPort, Protocol = 'tcp' } = port;
  const targets = tasksInService(state, service)
    .flatMap(({ ports }) => ports)
    .filter(({ published, protocol }) => published === PublishedPort && protocol === Protocol);
  const claims = Protocol === 'tcp' ? servingClaims(state, service) : [];
  const isOpen = (target: number) =>
    claims.length === 0 || claims.some(({ body }) => mayListen(body, target));
  if (!targets.some(({ target }) => isOpen(target))) return unreached(service);
  const shut = unopenedPorts(state, service).filter(({ line }) => line.startsWith(`port ${portKey(port)} `));
  return shut.length < liveHosts(state).length ? ofService : down('no host can open it');
}

function judgeRoute(state: State, domain: Domain, route: ServiceRoute, ofService: Verdict): Verdict {
  if (ofService === STOPPED) return STOPPED;
  const { name, isPlain, service, isServed } = route;
  const listening = tasksInService(state, service).filter(({ isNotListening }) => !isNotListening);
  const closed = unlistenedRoutePorts(state, service).filter(
    (one) => routeKey(one.route) === routeKey(route),
  );
  if (!isServed || listening.length <= closed.length) return unreached(service);
  const proxies = liveHosts(state).filter((host) => hasProxy(state, host));
  if (proxies.length === 0 || entrancesDownFault(state)) return down('no live host takes visitors');

  const hasExcusedFailures = proxies.some((host) => hostBody(state, host)?.excusedDomains?.includes(name));
  // Failed requests show that another app may be needed after all.
  const cause =
    ofService.reason ?? (hasExcusedFailures && whyOneIsMissing(state, possibleBackends(state, service)));
  if (hostsWithAlarm(state, domain).length > 0 || (cause && hasExcusedFailures))
    return failing(`most requests get an error${cause ? `, and ${cause}` : ''}`);
  if (domainRejectionMessage(state, domain) ?? domainUnreachableFault(state, name))
    return failing('a test request has failed');
  if (ofService.reason) return ofService;

  if (proxies.every((host) => hostBody(state, host)?.proxyFails)) return atRisk('every proxy has a problem');
  const hasCertificate = (certificateOf(state, name)?.notAfter ?? 0) > state.wall;
  return isPlain || hasCertificate ? SERVING : atRisk('it has no valid certificate');
}

/**
 * Lists the domains, and then the ports. Redirects, the console and ports that Docker chooses are left out.
 */
export function listAddressHealth(
  state: State,
  services = [...state.services.values()],
): DomainOrPortHealth[] {
  const wanted = new Set(services);
  const verdicts = new Map<Service, Verdict>();
  // A service may publish a range of hundreds of ports.
  function judgeOnce(service: Service): Verdict {
    const verdict = verdicts.get(service) ?? judgeService(state, service);
    verdicts.set(service, verdict);
    return verdict;
  }
  const ownedBy = ({ name, stack }: Service) => ({ service: name, stack });
  const domains = domainsOf(state).flatMap((domain) =>
    domain.routes
      .filter(({ redirect, service }) => redirect === null && wanted.has(service))
      .toReversed()
      .map((route): DomainOrPortHealth => {
        const verdict = judgeRoute(state, domain, route, judgeOnce(route.service));
        return { type: 'domain', name: domain.name + route.path, ...ownedBy(route.service), ...verdict };
      }),
  );
  const servers = [...wanted].filter((service) => runsAlways(state, service));
  const ports = servers.flatMap((service) =>
    servedPorts(servedReleases(state, service))
      .filter(({ PublishedPort }) => PublishedPort)
      .map((port): DomainOrPortHealth => {
        const verdict = judgePort(state, service, port, judgeOnce(service));
        return { type: 'port', name: portKey(port), ...ownedBy(service), ...verdict };
      }),
  );
  ports.sort((a, b) => Number.parseInt(a.name, 10) - Number.parseInt(b.name, 10));
  return [...domains, ...ports];
}

/** Gives each problem of a service the domains and ports of its stack. */
export function withStackDomainsAndPorts(state: State, problems: Problem[]): Problem[] {
  const stacks = problems.map((problem) => {
    const service = problem.subject.type === 'service' && state.services.get(problemSubjectId(problem));
    return service ? stackMates(state, service) : [];
  });
  if (stacks.every(({ length }) => length === 0)) return problems;
  const all = listAddressHealth(state, stacks.flat());
  return problems.map((problem, at) => {
    const addresses = all.filter(({ service }) => stacks[at]!.some(({ name }) => name === service));
    return addresses.length > 0 ? { ...problem, addresses } : problem;
  });
}
