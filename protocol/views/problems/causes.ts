/**
 * Finds the problem that has brought another one about (rule U5). Each problem looks only at what its subject
 * needs.
 */

import { awaitedDependencyOfSlot } from '../../auction/slots/dependencies.ts';
import { servingClaim } from '../../auction/slots/slots.ts';
import { unmetDependency } from '../../auction/start-order/awaited.ts';
import { stackMates, withDependencies } from '../../auction/start-order/dependency-down.ts';
import type { Problem } from '../../base/contract/problems.ts';
import { causalRoleOf, problemSubjectId } from '../../base/formats/problem-kinds.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { serviceIdOf } from '../../model/services/read.ts';
import { homesOnOtherHosts } from '../../model/volumes/home.ts';
import { type Domain, domainsOf } from '../../network/domains/routes.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { routeFaults } from '../queries/domains.ts';
import type { ServiceReport } from '../queries/services.ts';
import { failingPathOf } from '../trial/failing-path.ts';
import { isStartFailure } from './failing-starts.ts';

interface Look {
  state: State;
  /** the problems that can have a cause or be one, by key */
  problems: ReadonlyMap<string, Problem>;
  reports: ReadonlyMap<string, ServiceReport>;
  domains: ReadonlyMap<string, Domain>;
  /** by the name of their domain */
  failingPaths: ReadonlyMap<string | undefined, Problem>;
}

/** Possible causes, the likeliest first. */
type Causes = (Problem | undefined)[];

const ofTopics = ({ problems }: Look, id: string | undefined, ...topics: string[]): Problem[] =>
  topics.flatMap((topic) => problems.get(`${topic}:${id}`) ?? []);

const ofAwaited = (look: Look, awaited: { service: string } | null): Causes =>
  awaited
    ? ofTopics(look, serviceIdOf(look.state.table, awaited.service), 'tasks', 'update', 'listening')
    : [];

const slotsDown = ({ state }: Look, { slots }: ServiceReport): Slot[] =>
  [...slots].filter((slot) => !servingClaim(state, slot));

function lostHosts(look: Look, report: ServiceReport): Causes {
  const { state } = look;
  const lossesOf = (host: string): Problem[] => ofTopics(look, host, 'host', 'engine');
  return slotsDown(look, report).flatMap((slot) => {
    const claims = entriesOf(state.table, 'claim', slot);
    // The claims of a dead host stay, but they do not explain why the task fails elsewhere.
    const failsElsewhere = claims.some(({ row, body }) => body.lastFailure && !lossesOf(row.origin)[0]);
    const holders = failsElsewhere ? [] : claims.map(({ row }) => row.origin);
    const homes = homesOnOtherHosts(state, report.service, slot, '');
    return homes.concat(holders).flatMap(lossesOf);
  });
}

/** A dependency that still serves explains nothing, and none explains a container that cannot be started. */
function dependenciesDown(look: Look, report: ServiceReport): Causes {
  const { table } = look.state;
  const claims = slotsDown(look, report).flatMap((slot) => entriesOf(table, 'claim', slot));
  if (claims.some(({ body }) => body.lastFailure && isStartFailure(body.lastFailure))) return [];
  const named = report.service.dependsOn
    .filter(({ required, condition }) => required && condition !== 'service_completed_successfully')
    .flatMap(({ service }) => ofTopics(look, serviceIdOf(table, service), 'tasks'))
    .filter((problem) => {
      const tasks = look.reports.get(problemSubjectId(problem))?.tasks ?? [];
      // A crash loop is critical only between two starts.
      const isLooping = problem.kind === 'crashing' && tasks.every(({ restarts }) => restarts);
      return isLooping || problem.severity === 'critical' || tasks.every(({ state }) => state !== 'running');
    });
  return [...named, ...dataOutOfReach(look, report)];
}

/** An app also needs the database that only its migration depends on. */
function dataOutOfReach(look: Look, { service }: ServiceReport): Causes {
  return [...withDependencies(service, stackMates(look.state, service))]
    .filter(({ id }) => id !== service.id)
    .flatMap(({ id }) => ofTopics(look, id, 'tasks'))
    .filter(({ kind, severity }) => kind === 'waits-for-data' && severity === 'critical');
}

/** Lists what an update waits for. If there is nothing, the update has failed by itself. */
function obstacles(look: Look, report: ServiceReport): Causes {
  const { service, info } = report;
  if (service.next?.spec) return ofAwaited(look, unmetDependency(look.state, service.next));
  const down = (info.heldBackBy ?? []).filter(({ isDown }) => isDown);
  if (down.length > 0) return down.flatMap(({ serviceId }) => ofTopics(look, serviceId, 'tasks'));
  return info.update === 'paused' ? [] : lostHosts(look, report);
}

function causesForService(look: Look, problem: Problem, report: ServiceReport): Causes {
  const { service } = report;
  if (causalRoleOf(problem) === 'update') return obstacles(look, report);
  const update = ofTopics(look, service.id, 'update').filter(() => obstacles(look, report).length === 0);
  if (causalRoleOf(problem) !== 'effect')
    return [...update, ...dependenciesDown(look, report), ...ofTopics(look, service.id, 'tasks')];
  if (problem.kind === 'waits-for-data') return lostHosts(look, report);
  const awaited = slotsDown(look, report).map((slot) => awaitedDependencyOfSlot(look.state, service, slot));
  const hasStarted = report.tasks.some(({ containerId, restarts }) => containerId || restarts);
  return [
    ...awaited.flatMap((one) => ofAwaited(look, one)),
    ...lostHosts(look, report),
    ...update,
    ...(hasStarted ? dependenciesDown(look, report) : []),
    ...ofTopics(look, service.id, 'crashes'),
  ];
}

function causesForDomain(look: Look, { kind }: Problem, { name, routes }: Domain): Causes {
  const isOfRequests = kind === 'requests-fail';
  const failing = routes.filter((route) => isOfRequests || routeFaults(look.state, route).length > 0);
  const causes = failing
    .flatMap(({ service }) => look.reports.get(service.id) ?? [])
    .flatMap((report) => [
      ...ofTopics(look, report.service.id, 'tasks', 'listening', 'paths'),
      ...lostHosts(look, report),
      ...(isOfRequests ? dependenciesDown(look, report) : []),
    ]);
  return isOfRequests ? [look.failingPaths.get(name), ...causes] : causes;
}

function directCause(look: Look, problem: Problem): Problem | undefined {
  const id = problemSubjectId(problem);
  const report = look.reports.get(id);
  // The other problems of a domain are about DNS, firewalls and certificates.
  const domain = problem.key === `routes:${id}` && look.domains.get(id);
  const causes = domain
    ? causesForDomain(look, problem, domain)
    : report && causesForService(look, problem, report);
  return causes?.find((cause) => cause && cause !== problem);
}

/** Sets `causedBy` to the first problem of each chain of causes. */
export function withCauses(state: State, problems: Problem[], reports: readonly ServiceReport[]): Problem[] {
  const related = problems.filter((problem) => causalRoleOf(problem) !== 'alone');
  if (related.length < 2) return problems;
  const domainOf = (problem: Problem) =>
    failingPathOf(state, state.services.get(problemSubjectId(problem))!)?.domain;
  const paths = related.filter(({ kind }) => kind === 'path-fails');
  const look: Look = {
    state,
    problems: new Map(related.map((problem) => [problem.key, problem])),
    reports: new Map(reports.map((report) => [report.service.id, report])),
    domains: new Map(domainsOf(state).map((domain) => [domain.name, domain])),
    failingPaths: new Map(paths.map((problem) => [domainOf(problem), problem])),
  };
  const roots = new Map<Problem, Problem>();
  for (const problem of related) {
    const chain = new Set<Problem>();
    let last = problem;
    while (!roots.has(last) && !chain.has(last)) {
      chain.add(last);
      last = directCause(look, last) ?? last;
    }
    for (const link of chain) roots.set(link, roots.get(last) ?? last);
  }
  return problems.map((problem) => {
    const root = roots.get(problem) ?? problem;
    return root === problem ? problem : { ...problem, causedBy: root.key };
  });
}
