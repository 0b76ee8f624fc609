/**
 * Answers what the loss or the drain of hosts would do. Each case is simulated on a copy of the state (a
 * `trial`), and is compared with the present.
 */

import { singleTaskRequest } from '../../auction/candidates/candidates.ts';
import { hasReservations } from '../../auction/placement/score.ts';
import { desiredSlots } from '../../auction/slots/slots.ts';
import type { Failure } from '../../base/contract/errors.ts';
import type { Outage, WhatIfCase, WhatIfReport, WhatIfTask } from '../../base/contract/whatif.ts';
import { failure } from '../../base/failures/errors.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { strainText } from '../../base/words/strain.ts';
import { conditionOf } from '../../membership/verdict/condition.ts';
import {
  hostName,
  hostState,
  isDrained,
  knownHosts,
  liveHosts,
  membershipView,
} from '../../membership/verdict/view.ts';
import { isOperator } from '../../model/objects/readers.ts';
import { findHost, isFailure, notFound } from '../../model/services/find.ts';
import type { StandbySyncTimes } from '../../model/volumes/standbys.ts';
import { isPublicEntrance } from '../../network/domains/entrances.ts';
import { type Domain, domainsOf } from '../../network/domains/routes.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { whyJobCannotRun } from '../../views/queries/job-room.ts';
import type { ReportedImageCopies } from './images.ts';
import { outagesIn } from './outages.ts';
import { fencedTaskFates } from './paused.ts';
import { listVacantSlots, type PausableComputation, simulateAuctions, type VacantSlot } from './place.ts';
import { quorumLossNotes } from './quorum.ts';
import { stateForScenario, type WhatIfScenario, whatIfSnapshot } from './scenario.ts';
import { whatIfStandbyNotes } from './standbys.ts';
import { fateOfSlot, globalTaskFates, type TaskFate } from './tasks.ts';

interface Mesh {
  snapshot: State;
  copies: ReportedImageCopies;
  times: StandbySyncTimes;
  domains: Domain[];
}

interface Tried {
  trial: State;
  vacancies: VacantSlot[];
  fates: TaskFate[];
}

interface Today extends Tried {
  dark: Outage[];
}

/**
 * Resolves the names of hosts into one scenario. Without any names, there is one scenario for the loss of
 * each host that has not failed.
 */
export function whatIfScenarios(
  state: State,
  lose: readonly string[],
  drain: readonly string[],
): WhatIfScenario[] | Failure {
  if (lose.length + drain.length === 0)
    return knownHosts(state)
      .filter((host) => !['failed', 'left'].includes(hostState(state, host)))
      .sort((a, b) => byName(hostName(state, a), hostName(state, b)))
      .map((host) => ({ lose: [host], drain: [] }));
  const found = [...lose, ...drain].map((name) => findHosts(state, name));
  const unknown = found.find(isFailure);
  if (unknown) return unknown;
  const idsIn = (from: number, to?: number): HostId[] => [
    ...new Set(found.slice(from, to).flat() as HostId[]),
  ];
  const question = { lose: idsIn(0, lose.length), drain: idsIn(lose.length) };
  const twice = question.lose.find((host) => question.drain.includes(host));
  if (twice === undefined) return [question];
  return failure('BAD_REQUEST', `${hostName(state, twice)} cannot be both lost and drained: choose one`);
}

/** Finds one host, or with `site:NAME` all hosts of a site. */
function findHosts(state: State, name: string): HostId[] | Failure {
  const { sites } = membershipView(state);
  const site = /^site:(.+)/.exec(name)?.[1];
  if (site === undefined) {
    const host = findHost(state, name);
    if (!isFailure(host)) return [host];
    const isSite = host.code === 'NOT_FOUND' && [...sites.values()].includes(name);
    return isSite ? failure('NOT_FOUND', `no such host: ${name}; did you mean site:${name}?`) : host;
  }
  const hosts = [...sites.keys()]
    .filter((host) => sites.get(host) === site)
    .sort((a, b) => byName(hostName(state, a), hostName(state, b)));
  return hosts.length > 0 ? hosts : notFound('site', site, sites.values());
}

/** Reads `state` only during this call. The steps work on a copy. */
export function simulateScenarios(
  state: State,
  questions: readonly WhatIfScenario[],
  copies: ReportedImageCopies,
  times: StandbySyncTimes = new Map(),
): PausableComputation<WhatIfReport> {
  const snapshot = whatIfSnapshot(state);
  return answer({ snapshot, copies, times, domains: domainsOf(snapshot) }, questions, doubtsIn(state));
}

function* answer(
  mesh: Mesh,
  questions: readonly WhatIfScenario[],
  notes: string[],
): PausableComputation<WhatIfReport> {
  const tried = yield* attempt(mesh, { lose: [], drain: [] });
  const now = { ...tried, dark: outagesIn(tried.trial, mesh.domains, tried.fates) };
  const cases: WhatIfCase[] = [];
  for (const question of questions) cases.push(yield* tryCase(mesh, question, now));
  const today = {
    tasks: shown(now.fates.filter(({ outcome }) => outcome !== 'moves' && outcome !== 'ends')),
    dark: now.dark.filter(({ isBrief }) => !isBrief),
  };
  return { fits: allFit(today.tasks) && cases.every(({ fits }) => fits), cases, today, notes };
}

/** `order` has the vacancies of an earlier attempt at the same scenario, in a different order. */
function* attempt(
  { snapshot, copies, times }: Mesh,
  question: WhatIfScenario,
  order?: VacantSlot[],
): PausableComputation<Tried> {
  yield;
  const trial = stateForScenario(snapshot, question);
  const vacancies = order?.map((one) => ({ ...one, nomination: null })) ?? (yield* listVacantSlots(trial));
  yield* simulateAuctions(trial, copies, vacancies);
  const fates = globalTaskFates(snapshot, trial, [...question.lose, ...question.drain]);
  for (const vacancy of vacancies) {
    // An older version serves on in such a slot, so only its update is affected.
    if (vacancy.view.older.length === 0) fates.push(fateOfSlot(snapshot, trial, vacancy, times));
    yield;
  }
  fates.push(...fencedTaskFates(trial, fates));
  return { trial, vacancies, fates };
}

const unplacedIn = ({ fates }: Tried): number => fates.filter(({ outcome }) => outcome === 'no-host').length;

/**
 * The slots of one host open together, so they are placed in the usual order. With several hosts any order
 * may happen, so the worst result counts.
 */
function* tryCase(mesh: Mesh, question: WhatIfScenario, now: Today): PausableComputation<WhatIfCase> {
  const hosts = [...question.lose, ...question.drain];
  const usual = yield* attempt(mesh, question);
  const orders =
    unplacedIn(usual) > unplacedIn(now) ? [] : otherPlacementOrders(usual.trial, hosts, usual.vacancies);
  for (const order of orders) {
    const other = yield* attempt(mesh, question, order);
    if (unplacedIn(other) > unplacedIn(usual))
      return { ...caseOf(mesh, question, now, hosts.length > 1 ? other : usual), isTight: true };
  }
  return caseOf(mesh, question, now, usual);
}

const darkKey = ({ type, name, service, isBrief }: Outage): string => `${type} ${name} ${service} ${isBrief}`;

function caseOf(mesh: Mesh, question: WhatIfScenario, now: Today, then: Tried): WhatIfCase {
  const namesOf = (hosts: readonly HostId[]): string[] => hosts.map((host) => hostName(mesh.snapshot, host));
  const [lose, drain] = [namesOf(question.lose), namesOf(question.drain)];
  const outcomes = new Map(now.fates.map(({ slot, outcome }) => [slot, outcome]));
  const tasks = shown(then.fates.filter(({ slot, outcome }) => outcomes.get(slot) !== outcome));
  const darkNow = new Set(now.dark.map(darkKey));
  const dark = outagesIn(then.trial, mesh.domains, then.fates).filter((one) => !darkNow.has(darkKey(one)));
  const stranded = then.fates.filter(({ serves }) => !serves).map(({ slot }) => slot);
  const notes = [
    ...hostNotes(mesh, question, then.trial),
    ...dependantNotes(then.trial, dark),
    ...jobNotes(now.trial, then.trial),
    ...whatIfStandbyNotes(then.trial, question.lose),
    ...quorumLossNotes(mesh.snapshot, question.lose, stranded),
  ];
  return { lose, drain, fits: allFit(tasks), isTight: false, tasks, dark, notes };
}

const allFit = (tasks: readonly WhatIfTask[]): boolean => tasks.every(({ outcome }) => outcome !== 'no-host');

/** Sorts `web.2` before `web.10`. */
function byName(a: string, b: string): number {
  const [one = '', other = ''] = [a, b].map((name) =>
    name.replace(/\d+/g, (digits) => digits.padStart(9, '0')),
  );
  return one < other ? -1 : 1;
}

const shown = (fates: readonly TaskFate[]): WhatIfTask[] =>
  fates
    .map(({ task, service, outcome, from, to, why }) => ({ task, service, outcome, from, to, why }))
    .sort((a, b) => byName(a.task, b.task));

/** Names the hosts that take no tasks now or are avoided, which may change soon. */
const doubtsIn = (state: State): string[] =>
  knownHosts(state).flatMap((host) => {
    const [name, seen] = [hostName(state, host), hostState(state, host)];
    if (seen === 'unknown') return `${name} has not been reached yet, and counts as lost`;
    if (seen === 'suspect') return `${name} may be down, and still counts as alive`;
    const { condition, strain } = conditionOf(state, host);
    if (condition === 'strained') return `${name} is ${strainText(strain)}, so new tasks prefer other hosts`;
    return seen === 'stalled' || seen === 'agent-down' ? `${name} is ${seen}, and accepts no tasks` : [];
  });

function hostNotes({ snapshot, domains }: Mesh, { lose, drain }: WhatIfScenario, trial: State): string[] {
  const name = (host: HostId): string => hostName(snapshot, host);
  const isGone = (host: HostId): boolean => ['failed', 'left'].includes(hostState(snapshot, host));
  const proxies =
    domains.length > 0 ? lose.filter((host) => !isGone(host) && isPublicEntrance(snapshot, host)) : [];
  const hasOperator = (state: State): boolean => liveHosts(state).some((host) => isOperator(state, host));
  const isUnmanaged = liveHosts(trial).length > 0 && hasOperator(snapshot) && !hasOperator(trial);
  return [
    ...[...lose, ...drain].filter(isGone).map((host) => `${name(host)} is already gone`),
    ...drain.filter((host) => isDrained(snapshot, host)).map((host) => `${name(host)} is already drained`),
    ...(proxies.length > 0
      ? [`visitors would get no answer while public DNS points them to ${proxies.map(name).join(', ')}`]
      : []),
    ...(isUnmanaged ? ['only workers would be left, so no host could change the mesh'] : []),
  ];
}

/** A scheduled job has no task between its runs, so the simulated auctions do not cover it. */
const jobNotes = (today: State, trial: State): string[] =>
  [...trial.services.values()].flatMap((service) => {
    const isResting = service.schedule !== undefined && desiredSlots(trial, service).length === 0;
    const why = isResting ? whyJobCannotRun(trial, service) : null;
    return why === null || whyJobCannotRun(today, service) !== null
      ? []
      : `the scheduled job ${service.name} could not run: ${why}`;
  });

/** A task does not stop when its dependency does, but its clients may get errors. */
function dependantNotes(trial: State, dark: readonly Outage[]): string[] {
  const down = new Set(
    dark.flatMap(({ type, name, isBrief }) => (type === 'service' && !isBrief ? name : [])),
  );
  return [...trial.services.values()].flatMap(({ name, dependsOn }) => {
    const missing = dependsOn.flatMap(({ service }) => (down.has(service) ? service : []));
    return missing.length === 0 || down.has(name)
      ? []
      : `${name} depends on ${missing.join(' and ')}, which would have no task`;
  });
}

/** For up to this many hosts, one order is tried in which that host's tasks come first. */
const MAX_FIRSTS = 4;
/**
 * With more vacancies than this, only one other order is tried, since each takes as long as the usual one.
 */
const MAX_VACANCIES = 200;

/**
 * Lists other orders in which tasks may take the free capacity. The verdicts on several hosts come one after
 * the other, and a busy host may bid late. Returns no order unless tasks compete for reservations or host
 * ports.
 */
function otherPlacementOrders(
  { table }: State,
  hosts: readonly HostId[],
  vacancies: readonly VacantSlot[],
): VacantSlot[][] {
  const items = new Map(vacancies.map((one) => [one, singleTaskRequest(one.service, one.view.slot)]));
  if ([...items.values()].filter((item) => hasReservations(item) || item.ports.length > 0).length < 2)
    return [];
  const by = (rank: (vacancy: VacantSlot) => number): VacantSlot[] =>
    vacancies.toSorted((a, b) => rank(a) - rank(b));
  // Small tasks that come first leave gaps that are too small for the large ones.
  const smallFirst = by((one) => items.get(one)!.memoryBytes + items.get(one)!.nanoCpus);
  if (hosts.length < 2 || vacancies.length > MAX_VACANCIES) return [smallFirst];
  const ranOn = (host: HostId, { view }: VacantSlot): boolean =>
    entriesOf(table, 'claim', view.slot).some(({ row }) => row.origin === host);
  const firsts = hosts.slice(0, MAX_FIRSTS).map((host) => by((one) => (ranOn(host, one) ? 0 : 1)));
  return [...firsts, smallFirst, vacancies.toReversed()];
}
