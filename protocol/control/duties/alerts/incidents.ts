/** Opens and ends incidents as troubles come and go, and writes their messages into the journal (rules U5, U6). */

import type { Trouble } from '../../../base/contract/troubles.ts';
import { hashText } from '../../../base/random.ts';
import type { State } from '../../../base/state.ts';
import { shorten } from '../../../base/text/shorten.ts';
import { hostName, liveHosts, presentHosts } from '../../../membership/verdict/view.ts';
import { areTasksMoving } from '../../../views/troubles/host-failed.ts';
import { follows, type Group, grouped, isEffect, isOfStoppedUpdate, subjectId } from './causes.ts';
import {
  bytesOf,
  fitted,
  type Incident,
  type Journal,
  LINE_LENGTH,
  type Member,
  PART_BYTES,
  type Told,
} from './journal.ts';
import { CALM_MS, canJudge, FLAPPING_MS, isHidden, isNewEachTime, isRemoved } from './patience.ts';
import { isRipe, type Sightings, steadyMs } from './sightings.ts';

/** Effects that show within this time after their cause belong to its incident. */
const EFFECTS_MS = 30_000;
/** Troubles that would be due within this time are told with one that is due now. */
const TOGETHER_MS = 6_000;
/** The tasks of a lost host have settled once none is on its way, but no sooner than the first and no later than the second time. */
const SETTLED_MS = [15_000, 300_000] as const;
/** More incidents than this that begin at once are told as one. */
const MAX_AT_ONCE = 5;
/** A message lists this many troubles, and counts the rest. */
const MAX_LISTED = 10;
const FLAPS = `this problem keeps coming back, so the next message is sent once it has been gone for ${FLAPPING_MS / 60_000} minutes`;

/** One look at the incidents. `journal` is a copy, and is changed in place. */
interface Look {
  state: State;
  sightings: Sightings;
  journal: Journal;
  wall: number;
  /** the row takes no further trouble */
  isFull: boolean;
}

export function nextJournal(state: State, sightings: Sightings, before: Journal): Journal {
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
    (trouble) =>
      !known.has(trouble.key) && trouble.mutedUntil === undefined && !joinsIncident(look, open, trouble),
  );
  for (const incident of open) followUp(look, incident);
  const groups = grouped(state, fresh);
  const dueWithin = (ms: number): Group[] =>
    groups.filter(({ causes, effects }) =>
      [...causes, ...effects].some((trouble) => isRipe(state, sightings, trouble, ms)),
    );
  const ripe = dueWithin(0).length > 0 ? dueWithin(TOGETHER_MS) : [];
  const all = {
    causes: ripe.flatMap(({ causes }) => causes),
    effects: ripe.flatMap(({ effects }) => effects),
  };
  for (const group of ripe.length > MAX_AT_ONCE ? [all] : ripe) begin(look, group);
  return fitted(look.journal);
}

/** An effect that has become a trouble of its own, such as a crash loop, is no longer part of its incident. */
function troubleOf({ sightings }: Look, member: Member): Trouble | undefined {
  const trouble = member.isOver ? undefined : sightings.troubles.get(member.key);
  return trouble && (member.isCause || isEffect(trouble) || trouble.kind === member.kind)
    ? trouble
    : undefined;
}

const presentIn = (look: Look, { members }: Incident): Trouble[] =>
  members.flatMap((member) => troubleOf(look, member) ?? []);

const line = (text: string): string => shorten(text, LINE_LENGTH);

const aboutOf = ({ key, kind, severity, subject, text, command }: Omit<Trouble, 'cause' | 'done'>) => ({
  key,
  kind,
  severity,
  subject: { type: subject.type, name: line(subject.name) },
  text: line(text),
  command: line(command),
});

const memberOf = ({ state }: Look, trouble: Trouble, isCause: boolean): Member => ({
  ...aboutOf(trouble),
  isCause,
  isOver: false,
  by: state.self,
});

/** Adds a trouble to an incident. Returns false if the row is full; the trouble is then told once others are over. */
function add(look: Look, incident: Incident, trouble: Trouble, isCause: boolean): boolean {
  const member = memberOf(look, trouble, isCause);
  const open = look.journal.incidents.filter((one) => one.endedAt === null && one !== incident);
  look.isFull ||= bytesOf([...open, incident, member]) > PART_BYTES;
  if (look.isFull) return false;
  incident.members = [...incident.members.filter(({ key }) => key !== trouble.key), member];
  return true;
}

/** Adds a late effect to the incident of its cause, without a message. */
function joinsIncident(look: Look, open: Incident[], trouble: Trouble): boolean {
  const { state, sightings } = look;
  const isCause = (member: Member): boolean =>
    member.isCause &&
    troubleOf(look, member) !== undefined &&
    (steadyMs(state, sightings, member.key) < EFFECTS_MS || isOfStoppedUpdate(trouble, member)) &&
    follows(state, trouble, member);
  const incident = open.find(({ members }) => members.some(isCause));
  return incident !== undefined && add(look, incident, trouble, false);
}

/** Tells of an open incident again if its cause has got worse, if the tasks of its lost hosts have settled, or if it is over. */
function followUp(look: Look, incident: Incident): void {
  const { state, sightings } = look;
  // A cause that returns while its effects are still healing is no new incident.
  const isHealing = incident.members.some(({ isCause, isOver }) => !isCause && !isOver);
  let isWorse = false;
  for (const member of incident.members.filter(({ isOver }) => !isOver)) {
    const trouble = troubleOf(look, member);
    const calmKey = `${incident.id} ${member.key}`;
    const isTakenOver = !trouble && sightings.troubles.has(member.key);
    const mayFlap = (incident.isFlapping || (member.isCause && isHealing)) && !isRemoved(state, member);
    if (trouble || (!isTakenOver && isHidden(state, member))) sightings.calmSince.delete(calmKey);
    else if (isCalm(look, calmKey, mayFlap)) member.isOver = true;
    if (member.isOver) sightings.wasGone.delete(calmKey);
    else if (!trouble) sightings.wasGone.add(calmKey);
    if (!trouble || !member.isCause || !isRipe(state, sightings, trouble)) continue;
    const isGraver = trouble.severity === 'critical' && member.severity !== 'critical';
    const isOther = trouble.kind !== member.kind && !isEffect(trouble) && trouble.kind !== 'host-silent';
    const isAgain = sightings.wasGone.delete(calmKey) && isNewEachTime(trouble);
    // A former owner corrects the span once it has looked at its files. No calm may hide given-up writes.
    const isOtherLoss =
      ['taken-over', 'set-aside'].includes(trouble.kind) && line(trouble.text) !== member.text;
    if (!isGraver && !isOtherLoss && (incident.isFlapping || !(isOther || isAgain))) continue;
    // The severity never falls, or each rise would be told again.
    Object.assign(member, memberOf(look, trouble, true), !isGraver && { severity: member.severity });
    isWorse = true;
  }
  if (isWorse || hasSettled(look, incident)) tell(look, incident, 'firing', presentIn(look, incident));
  else if (incident.members.every(({ isOver }) => isOver)) end(look, incident);
}

const lostIn = (troubles: Trouble[]): Trouble[] =>
  troubles.filter(({ kind, mutedUntil }) => kind === 'host-failed' && !mutedUntil);
const tasksOf = (troubles: Trouble[]): string =>
  hashText(
    lostIn(troubles)
      .map(({ done }) => done)
      .join(),
    12,
  );

/** True once in an incident, if its lost hosts' tasks have settled in another state than was told. */
function hasSettled(look: Look, incident: Incident): boolean {
  const { state, sightings } = look;
  const lost = lostIn(presentIn(look, incident));
  if (!incident.toldTasks || lost.length === 0 || incident.isFlapping) return false;
  const lostMs = Math.min(...lost.map(({ key }) => steadyMs(state, sightings, key)));
  const isMoving = lost.some((trouble) => areTasksMoving(state, subjectId(trouble)));
  if (lostMs < SETTLED_MS[isMoving ? 1 : 0]) return false;
  const isNews = incident.toldTasks !== tasksOf(lost);
  incident.toldTasks = '';
  return isNews;
}

function isCalm({ state, sightings: { calmSince } }: Look, key: string, mayFlap: boolean): boolean {
  const since = calmSince.get(key) ?? state.now;
  calmSince.set(key, since);
  return state.now - since >= (mayFlap ? FLAPPING_MS : CALM_MS) && calmSince.delete(key);
}

function end(look: Look, incident: Incident): void {
  const { state, sightings } = look;
  incident.endedAt = look.wall;
  const over = incident.members
    .filter((member) => canJudge(state, member) && !sightings.troubles.has(member.key))
    .map((member) => {
      const done = isRemoved(state, member) ? `${member.subject.name} was removed` : null;
      return { ...member, cause: null, done };
    });
  if (over.length > 0) tell(look, incident, 'resolved', over);
}

function begin(look: Look, { causes, effects }: Group): void {
  const { state, journal, wall } = look;
  const [first] = causes;
  if (!first) return;
  const former = journal.incidents.find(
    ({ endedAt, members }) =>
      endedAt !== null &&
      !isNewEachTime(first) &&
      members.some(({ key, kind, isCause }) => isCause && key === first.key && kind === first.kind),
  );
  const members = presentHosts(state);
  const incident: Incident = {
    id: former?.id ?? hashText(`${state.self} ${wall} ${first.key}`, 12),
    number: former?.number ?? 0,
    endedAt: null,
    isFlapping: former !== undefined,
    isOfMinority: first.key.startsWith('host:') && liveHosts(state).length * 2 < members.length,
    toldTasks: undefined,
    members: [],
  };
  const added = [...causes, ...effects].filter((trouble) =>
    add(look, incident, trouble, causes.includes(trouble)),
  );
  if (added.length === 0) return;
  journal.incidents = [...journal.incidents.filter((one) => one !== former), incident];
  const noted = (trouble: Trouble): Trouble => ({
    ...trouble,
    done: [trouble.done ?? [], FLAPS].flat().join('; '),
  });
  tell(look, incident, 'firing', former ? added.with(0, noted(added[0]!)) : added);
}

function tell(look: Look, incident: Incident, state: Told['state'], troubles: Trouble[]): void {
  const listed = troubles.slice(0, MAX_LISTED).map((trouble) => ({
    ...aboutOf(trouble),
    cause: trouble.cause && line(trouble.cause),
    done: trouble.done && line(trouble.done),
  }));
  const [last, more] = [listed.at(-1), troubles.length - listed.length];
  if (last && more > 0) last.text = line(`${last.text}, and ${more} more`);
  incident.number += 1;
  if (lostIn(troubles).length > 0) incident.toldTasks ??= tasksOf(troubles);
  const { id, number } = incident;
  const from = line(hostName(look.state, look.state.self));
  look.journal.messages.push({ incident: id, number, state, at: look.wall, from, troubles: listed });
}
