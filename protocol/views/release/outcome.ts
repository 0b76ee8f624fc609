/**
 * Says whether the wanted version of a service is good, from the problems that `shoal status` shows
 * (rule C59).
 */

import { stackMates } from '../../auction/start-order/dependency-down.ts';
import type { Problem } from '../../base/contract/problems.ts';
import type { ReleaseImpact, ReleaseOutcome, ServiceInfo } from '../../base/contract/services.ts';
import { PROBLEM_KINDS } from '../../base/formats/problem-kinds.ts';
import type { State } from '../../base/state.ts';
import { isUnplacedAddedTask } from '../../base/wait/standing.ts';
import { isOneOff, type Service } from '../../model/services/read.ts';
import { askedRelease } from '../../model/services/releases/list.ts';
import { hasPassed } from '../../model/services/releases/record.ts';
import { type Domain, domainsOfService } from '../../network/domains/routes.ts';
import { domainProblems, serviceProblems } from '../problems/index.ts';
import { hostsWithAlarm } from '../problems/requests-fail.ts';
import { rollbackOffer } from '../problems/rollback-offer.ts';
import { unlistenedRoutePorts, unusedPortsWarning } from '../queries/closed-ports.ts';
import { routeFaults } from '../queries/domains.ts';
import { servingOldRelease } from '../queries/kept.ts';
import { domainRejectionMessage } from '../queries/probed.ts';
import { type ServiceReport, serviceReport } from '../queries/services.ts';
import { firstStartCrashWarnings, repeatedCrashes } from '../trial/crashes.ts';
import { areRequestsWatched } from '../trial/failing-path.ts';
import { responseChangeFindings } from './differences.ts';
import { whyAwaitingProbe } from './front-page.ts';

const lacksTasks = ({ info, tasks }: ServiceReport): boolean =>
  info.running + tasks.filter(isUnplacedAddedTask).length < info.desired;

/** Some kinds have a milder form, which may still heal or is not the version's fault. */
function weightForService(state: State, report: ServiceReport, problem: Problem) {
  const { service, info, tasks } = report;
  switch (problem.kind) {
    case 'crashing':
    case 'slow-crashes': {
      const crashes = repeatedCrashes(state, service);
      if (crashes?.isOfRelease || tasks.some(({ exitCode, isFormer }) => exitCode && !isFormer)) break;
      return crashes || lacksTasks(report) ? 'delays' : 'warns';
    }
    case 'tasks-missing':
      if (!lacksTasks(report)) return 'warns';
      break;
    case 'rolled-back':
    case 'update-stopped':
      if (info.update === 'updating') return 'delays';
      break;
    case 'not-listening':
      if (problem.severity === 'warning') return 'warns';
  }
  return PROBLEM_KINDS[problem.kind].weight;
}

/**
 * A proxy cannot tell which route of a domain fails, so all must be of this stack, and none may fail on
 * purpose.
 */
function answersForRequests(state: State, service: Service, domain: Domain): boolean {
  const watched = stackMates(state, service).filter(areRequestsWatched);
  const isOwn = domain.routes.every((route) => watched.some(({ id }) => id === route.service.id));
  return isOwn && hostsWithAlarm(state, domain).length > 0;
}

/** DNS, firewalls and the routes of other stacks say nothing about this version. */
function weightForDomain(state: State, service: Service, domain: Domain, { key, kind }: Problem) {
  if (kind === 'requests-fail' && !answersForRequests(state, service, domain)) return 'warns';
  if (kind !== 'domain-fault') return PROBLEM_KINDS[kind].weight;
  const routes = domain.routes.filter((one) => one.service.id === service.id);
  if (key === `outside:${domain.name}`)
    return domainRejectionMessage(state, { ...domain, routes }) ? PROBLEM_KINDS[kind].weight : 'warns';
  return routes.some((one) => routeFaults(state, one).length > 0) ? 'delays' : 'warns';
}

function withPorts(state: State, service: Service, problem: Problem): Problem & { ports?: number[] } {
  if (problem.kind !== 'not-listening') return problem;
  const closed = unlistenedRoutePorts(state, service).filter(({ isLasting }) => isLasting);
  return { ...problem, ports: [...new Set(closed.flatMap(({ route }) => route.port ?? []))] };
}

function weighedProblems(state: State, report: ServiceReport, domains: Domain[]): ReleaseOutcome['problems'] {
  const { service } = report;
  const weigh = (problem: Problem, weight: ReleaseImpact | null) => (weight ? [{ ...problem, weight }] : []);
  const own = serviceProblems(state, report).flatMap((one) =>
    weigh(withPorts(state, service, one), weightForService(state, report, one)),
  );
  const ofDomains = domains.flatMap((domain) =>
    domainProblems(state, domain).flatMap((one) => weigh(one, weightForDomain(state, service, domain, one))),
  );
  return [...own, ...ofDomains];
}

export function releaseOutcomeOf(state: State, report: ServiceReport): ReleaseOutcome {
  const { service, info } = report;
  if (info.desired === 0 || service.schedule || isOneOff(service))
    return { state: 'good', awaited: null, domains: [], problems: [], findings: [] };
  const domains = domainsOfService(state, service);
  const problems = weighedProblems(state, report, domains);
  const has = (weight: ReleaseImpact): boolean => problems.some((one) => one.weight === weight);
  const awaited = whyAwaitingProbe(state, service);
  const differences = info.trialEndsAt || info.update ? responseChangeFindings(state, service) : [];
  const findings = [...firstStartCrashWarnings(state, service), ...differences];
  const text = unusedPortsWarning(state, service);
  if (text)
    findings.push({
      kind: 'closed-port',
      subject: { type: 'service', name: service.name },
      level: 'warning',
      text,
    });
  const details = { awaited, domains: domains.map(({ name }) => name), problems, findings };
  const isOnItsWay = info.update !== null || lacksTasks(report) || awaited !== null;
  if (!has('fails') && !isOnItsWay && !has('delays')) return { state: 'good', ...details };
  // A release that has passed is not to blame if its task waits for a host or for its data.
  const asked = askedRelease(service.releases);
  const isInDoubt = info.update !== null || (asked !== undefined && !hasPassed(asked));
  const isSuspect = isInDoubt || has('fails') || problems.some((one) => one.rollback);
  const offer = isSuspect ? rollbackOffer(state, service) : null;
  // A service that has rolled back by itself needs no further rollback of its own.
  const rollback = offer && (offer.type === 'stack' || !service.back) ? offer : undefined;
  return {
    state: has('fails') ? 'bad' : 'waiting',
    ...details,
    serving: servingOldRelease(state, service),
    rollback,
  };
}

export function withReleaseOutcome<Info extends ServiceInfo>(state: State, info: Info): Info {
  const service = state.services.get(info.id);
  return service ? { ...info, outcome: releaseOutcomeOf(state, serviceReport(state, service, info)) } : info;
}
