/**
 * Opens and ends incidents as problems come and go, and writes their messages into the journal (rules U5,
 * U6).
 */

import type { Fix, Problem } from '../../../base/contract/problems.ts';
import { withoutRedundantFixes } from '../../../base/formats/problem-groups.ts';
import { causalRoleOf, problemSubjectId } from '../../../base/formats/problem-kinds.ts';
import { hashText } from '../../../base/random.ts';
import type { State } from '../../../base/state.ts';
import { elideMiddle } from '../../../base/text/shorten.ts';
import { problemOutageLines } from '../../../base/words/address-health.ts';
import { fixHasCommand } from '../../../base/words/fixes.ts';
import { hostName, liveHosts, presentHosts } from '../../../membership/verdict/view.ts';
import { areTasksMoving } from '../../../views/problems/host-failed.ts';
import {
  alertsOnEachReturn,
  FLAPPING_MS,
  isOfAbsentHost,
  isSubjectRemoved,
  mayProblemBeHidden,
  RESOLVE_AFTER_MS,
} from './delays.ts';
import {
  type CausesAndEffects,
  groupIntoIncidents,
  isCausedByStoppedUpdate,
  isEffect,
  rootCauseKey,
} from './groups.ts';
import {
  type AlertJournal,
  encodedSize,
  type Incident,
  type IncidentProblem,
  JOURNAL_PART_BYTES,
  type JournalMessage,
  MAX_ALERT_LINE,
  trimJournal,
} from './journal.ts';
import { isDueForAlert, type ProblemSightings, problemSteadyMs } from './sightings.ts';

/** Effects that show within this time after their cause belong to its incident. */
const EFFECTS_MS = 30_000;
/** Problems that would be due within this time are reported together with one that is due now. */
const TOGETHER_MS = 6_000;
/**
 * The shortest and longest wait for the tasks of a lost host to settle. In between, they have settled once
 * none is moving.
 */
const SETTLED_MS = [15_000, 300_000] as const;
/** If more incidents than this begin at once, they are reported as one. */
const MAX_AT_ONCE = 5;
/** A message lists this many problems, and counts the rest. */
const MAX_LISTED = 10;
const FLAPS = `this problem keeps coming back, so the next message is sent once it has been gone for ${FLAPPING_MS / 60_000} minutes`;

/** One pass over the incidents. `journal` is a copy, and is changed in place. */
interface Look {
  state: State;
  sightings: ProblemSightings;
  journal: AlertJournal;
  wall: number;
  /** the row takes no further problem */
  isFull: boolean;
}

export function nextAlertJournal(
  state: State,
  sightings: ProblemSightings,
  before: AlertJournal,
): AlertJournal {
  const wall = Math.max(0, Math.floor(state.wall));
  const incidents = before.incidents
    .filter(({ endedAt }) => endedAt === null || Math.abs(wall - endedAt) < FLAPPING_MS)
    .map((one) => ({ ...one, members: one.members.map((member) => ({ ...member })) }));
  const look = {
    state,
    sightings,
    wall,
    isFull: false,
    journal: { incidents, messages: [...before.messages] },
  };
  const open = incidents.filter(({ endedAt }) => endedAt === null);
  const known = new Set(open.flatMap((incident) => presentIn(look, incident).map(({ key }) => key)));
  const fresh = [...sightings.troubles.values()].filter(
    (problem) =>
      !known.has(problem.key) && problem.mutedUntil === undefined && !joinsIncident(look, open, problem),
  );
  for (const incident of open) followUp(look, incident);
  const groups = groupIntoIncidents(fresh);
  const dueWithin = (ms: number): CausesAndEffects[] =>
    groups.filter(({ causes, effects }) =>
      [...causes, ...effects].some((problem) => isDueForAlert(state, sightings, problem, ms)),
    );
  const ripe = dueWithin(0).length > 0 ? dueWithin(TOGETHER_MS) : [];
  const all = {
    causes: ripe.flatMap(({ causes }) => causes),
    effects: ripe.flatMap(({ effects }) => effects),
  };
  for (const group of ripe.length > MAX_AT_ONCE ? [all] : ripe) begin(look, group);
  return trimJournal(look.journal);
}

/**
 * An effect that has become a problem of its own, such as a crash loop, is no longer part of its incident.
 */
function problemOf({ sightings }: Look, member: IncidentProblem): Problem | undefined {
  const problem = member.isOver ? undefined : sightings.troubles.get(member.key);
  return problem && (member.isCause || isEffect(problem) || problem.kind === member.kind)
    ? problem
    : undefined;
}

const presentIn = (look: Look, { members }: Incident): Problem[] =>
  members.flatMap((member) => problemOf(look, member) ?? []);

const line = (text: string): string => elideMiddle(text, MAX_ALERT_LINE);

const aboutOf = ({ key, kind, severity, subject, text, command }: Omit<Problem, 'cause' | 'done'>) => ({
  key,
  kind,
  severity,
  subject: { type: subject.type, name: line(subject.name) },
  text: line(text),
  command: line(command),
});

const memberOf = ({ state }: Look, problem: Problem, isCause: boolean): IncidentProblem => ({
  ...aboutOf(problem),
  isCause,
  isOver: false,
  by: state.self,
});

/**
 * Adds a problem to an incident. Returns false if the row is full. The problem is then reported once others
 * are over.
 */
function add(look: Look, incident: Incident, problem: Problem, isCause: boolean): boolean {
  const member = memberOf(look, problem, isCause);
  const open = look.journal.incidents.filter((one) => one.endedAt === null && one !== incident);
  look.isFull ||= encodedSize([...open, incident, member]) > JOURNAL_PART_BYTES;
  if (look.isFull) return false;
  incident.members = [...incident.members.filter(({ key }) => key !== problem.key), member];
  return true;
}

/** Adds a late effect to the incident of its cause, without a message. */
function joinsIncident(look: Look, open: Incident[], problem: Problem): boolean {
  const { state, sightings } = look;
  // Failing tasks may have a fault of their own, so they never join another service's incident without a
  // message.
  const onlyWaits = isEffect(problem) || causalRoleOf(problem) === 'update';
  function isCause(member: IncidentProblem): boolean {
    const cause = member.isCause && problemOf(look, member);
    if (!cause) return false;
    if (isCausedByStoppedUpdate(problem, cause)) return true;
    return (
      onlyWaits &&
      problem.causedBy === rootCauseKey(cause) &&
      problemSteadyMs(state, sightings, cause.key) < EFFECTS_MS
    );
  }
  const incident = open.find(({ members }) => members.some(isCause));
  return incident !== undefined && add(look, incident, problem, false);
}

/**
 * Reports an open incident again if its cause has got worse, if the tasks of its lost hosts have settled, or
 * if it is over.
 */
function followUp(look: Look, incident: Incident): void {
  const { state, sightings } = look;
  // A cause that returns while its effects are still healing is no new incident.
  const isHealing = incident.members.some(({ isCause, isOver }) => !isCause && !isOver);
  let isWorse = false;
  for (const member of incident.members.filter(({ isOver }) => !isOver)) {
    const problem = problemOf(look, member);
    const calmKey = `${incident.id} ${member.key}`;
    const isTakenOver = !problem && sightings.troubles.has(member.key);
    const mayFlap =
      (incident.isFlapping || (member.isCause && isHealing)) && !isSubjectRemoved(state, member);
    if (problem || (!isTakenOver && mayProblemBeHidden(state, incident, member)))
      sightings.calmSince.delete(calmKey);
    else if (isCalm(look, calmKey, mayFlap)) member.isOver = true;
    if (member.isOver) sightings.wasGone.delete(calmKey);
    else if (!problem) sightings.wasGone.add(calmKey);
    if (!problem || !member.isCause || !isDueForAlert(state, sightings, problem)) continue;
    const isGraver = problem.severity === 'critical' && member.severity !== 'critical';
    const isOther = problem.kind !== member.kind && !isEffect(problem) && problem.kind !== 'host-silent';
    const isAgain = sightings.wasGone.delete(calmKey) && alertsOnEachReturn(problem);
    // A former primary corrects the span of lost writes once it has examined its files. That is reported even
    // while the incident flaps.
    const isOtherLoss =
      ['taken-over', 'set-aside'].includes(problem.kind) && line(problem.text) !== member.text;
    if (!isGraver && !isOtherLoss && (incident.isFlapping || !(isOther || isAgain))) continue;
    // The severity never falls, or each rise would be reported again.
    Object.assign(member, memberOf(look, problem, true), !isGraver && { severity: member.severity });
    isWorse = true;
  }
  if (isWorse || hasSettled(look, incident)) tell(look, incident, 'firing', presentIn(look, incident));
  else if (incident.members.every(({ isOver }) => isOver)) end(look, incident);
}

const lostIn = (problems: Problem[]): Problem[] =>
  problems.filter(({ kind, mutedUntil }) => kind === 'host-failed' && !mutedUntil);
const tasksOf = (problems: Problem[]): string =>
  hashText(
    lostIn(problems)
      .map(({ done }) => done)
      .join(),
    12,
  );

/**
 * True at most once in an incident: when its lost hosts' tasks have settled in a different state than was
 * reported.
 */
function hasSettled(look: Look, incident: Incident): boolean {
  const { state, sightings } = look;
  const lost = lostIn(presentIn(look, incident));
  if (!incident.toldTasks || lost.length === 0 || incident.isFlapping) return false;
  const lostMs = Math.min(...lost.map(({ key }) => problemSteadyMs(state, sightings, key)));
  const isMoving = lost.some((problem) => areTasksMoving(state, problemSubjectId(problem)));
  if (lostMs < SETTLED_MS[isMoving ? 1 : 0]) return false;
  const isNews = incident.toldTasks !== tasksOf(lost);
  incident.toldTasks = '';
  return isNews;
}

function isCalm({ state, sightings: { calmSince } }: Look, key: string, mayFlap: boolean): boolean {
  const since = calmSince.get(key) ?? state.now;
  calmSince.set(key, since);
  return state.now - since >= (mayFlap ? FLAPPING_MS : RESOLVE_AFTER_MS) && calmSince.delete(key);
}

function end(look: Look, incident: Incident): void {
  const { state, sightings } = look;
  incident.endedAt = look.wall;
  const over = incident.members
    .filter((member) => !sightings.troubles.has(member.key))
    .map((member) => {
      const done = isSubjectRemoved(state, member) ? `${member.subject.name} was removed` : null;
      return { ...member, cause: null, done };
    });
  if (over.length > 0) tell(look, incident, 'resolved', over);
}

function begin(look: Look, { causes, effects }: CausesAndEffects): void {
  const { state, journal, wall } = look;
  const [first] = causes;
  if (!first) return;
  const former = journal.incidents.find(
    ({ endedAt, members }) =>
      endedAt !== null &&
      !alertsOnEachReturn(first) &&
      members.some(({ key, kind, isCause }) => isCause && key === first.key && kind === first.kind),
  );
  const members = presentHosts(state);
  const incident: Incident = {
    id: former?.id ?? hashText(`${state.self} ${wall} ${first.key}`, 12),
    number: former?.number ?? 0,
    endedAt: null,
    isFlapping: former !== undefined,
    isOfMinority: isOfAbsentHost(first) && liveHosts(state).length * 2 < members.length,
    toldTasks: undefined,
    members: [],
  };
  const added = [...causes, ...effects].filter((problem) =>
    add(look, incident, problem, causes.includes(problem)),
  );
  if (added.length === 0) return;
  journal.incidents = [...journal.incidents.filter((one) => one !== former), incident];
  const noted = (problem: Problem): Problem => ({
    ...problem,
    done: [problem.done ?? [], FLAPS].flat().join('; '),
  });
  tell(look, incident, 'firing', former ? added.with(0, noted(added[0]!)) : added);
}

/** A message has the fixes up to the first command. A command that would be cut short is left out. */
function fittingFixes(fixes: readonly Fix[]): Fix[] {
  return fixes
    .slice(0, fixes.findIndex(fixHasCommand) + 1 || 1)
    .filter(({ command }) => command === null || line(command) === command)
    .map(({ command, does, loses }) => ({ command, does: line(does), loses: loses && line(loses) }));
}

function tell(look: Look, incident: Incident, state: JournalMessage['state'], problems: Problem[]): void {
  const listed = withoutRedundantFixes(problems)
    .slice(0, MAX_LISTED)
    .map((problem) => ({
      ...aboutOf(problem),
      cause: problem.cause && line(problem.cause),
      done: problem.done && line(problem.done),
      fixes: problem.fixes?.length ? fittingFixes(problem.fixes) : undefined,
    }));
  const [last, more] = [listed.at(-1), problems.length - listed.length];
  if (last && more > 0) last.text = line(`${last.text}, and ${more} more`);
  incident.number += 1;
  if (lostIn(problems).length > 0) incident.toldTasks ??= tasksOf(problems);
  const { id, number } = incident;
  const from = line(hostName(look.state, look.state.self));
  const lines = problemOutageLines(problems).slice(0, MAX_LISTED).map(line);
  const outages = lines.length > 0 ? lines : undefined;
  look.journal.messages.push({ incident: id, number, state, at: look.wall, from, outages, troubles: listed });
}
