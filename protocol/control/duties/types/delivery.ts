/**
 * Sends the messages of alerts to one target, in order, or calls a watcher. Each target has a duty of its own
 * (rule U7).
 */

import type { AlertMessage } from '../../../base/contract/notify.ts';
import { hashText } from '../../../base/random.ts';
import type { State } from '../../../base/state.ts';
import { type Hlc, hlcWall, MAX_DATE_MS, type Millis } from '../../../base/time.ts';
import { flag, integer, list, object, text } from '../../../base/wire/shape.ts';
import { neighboursOf } from '../../../membership/verdict/observers.ts';
import { clampToPast } from '../../../membership/verdict/past.ts';
import { isHeard } from '../../../membership/verdict/verdict.ts';
import { hostName, liveHosts } from '../../../membership/verdict/view.ts';
import { hasObjectKey } from '../../../model/objects/keys.ts';
import { alertPauseEndOf, alertsPausedUntil } from '../../../model/objects/pauses.ts';
import { loadObjects as listObjects } from '../../../model/objects/store.ts';
import type { ObjectValueOf } from '../../../model/objects/type.ts';
import { alertTargetType } from '../../../model/objects/types/target.ts';
import { seesLiveMajority } from '../../../model/volumes/fenced.ts';
import { type DutySubject, readDuty } from '../../../rows/records/duty.ts';
import { listProblems } from '../../../views/problems/index.ts';
import { DELIVERY_DUTY_TYPE, MESH_SUBJECT } from '../../../views/problems/targets.ts';
import { needsMajorityToResolve } from '../alerts/delays.ts';
import type { Incident } from '../alerts/journal.ts';
import { ALERT_JOURNAL, type AlertJournal, alertMessageId, type JournalMessage } from '../alerts/journal.ts';
import type { Duty } from '../duty.ts';

type Target = ObjectValueOf<typeof alertTargetType>;

interface Receiver extends DutySubject {
  stamp: Hlc;
  value: Target | null;
}

export interface DeliveryAction {
  target: Target;
  message: AlertMessage;
  /** one for each incident in the message; none for the call to a watcher */
  receipts: Receipt[];
}

/** The last message of an incident that the target has received. */
const receipt = object({ incident: text(40), number: integer(), isFiring: flag });
type Receipt = ReturnType<typeof receipt>;
const shape = object({ receipts: list(receipt, 10_000), sentAt: integer(0, MAX_DATE_MS) });
type Sent = ReturnType<typeof shape>;

/** This many receipts outlast their incidents, which the other side of a partition may bring back. */
const RECEIPTS_KEPT = 50;
const USUAL_EVERY_MS = 60_000;

export const deliveryDuty: Duty<Receiver, Sent, DeliveryAction, unknown, { calledAt: Millis | null }> = {
  type: DELIVERY_DUTY_TYPE,
  shape,
  unite: (later, other) => ({
    receipts: newest([...other.receipts, ...later.receipts]),
    sentAt: Math.max(later.sentAt, other.sentAt),
  }),
  timeoutMs: 100_000,
  longestPauseMs: 60_000,
  subjects: (state) => listObjects(state, alertTargetType),
  isAble: (state, { id }, host) => hasObjectKey(state, id, host),
  isForEachSide: true,
  newNotes: () => ({ calledAt: null }),
  look(state, { subject, memory, notes: { calledAt } }) {
    const { value } = subject;
    if (!value) return null;
    if (value.kind === 'watcher') {
      if (calledAt !== null && state.now - calledAt < (value.everyMs ?? USUAL_EVERY_MS)) return null;
      return { action: { target: value, message: signOfLife(state), receipts: [] } };
    }
    const waiting = alertsPausedUntil(state, subject.name) === null ? waitingFor(state, subject, memory) : [];
    const [next] = waiting;
    if (!next) return null;
    const together = waiting.filter(
      ({ at, from, state: is }) => at === next.at && from === next.from && is === next.state,
    );
    const items = together
      .toSorted((a, b) => Number(isCritical(b)) - Number(isCritical(a)))
      .flatMap(({ troubles }) => troubles.map((problem) => ({ ...problem, state: next.state })));
    const outages = [...new Set(together.flatMap((told) => told.outages ?? []))];
    const message = { id: alertMessageId(next), at: next.at, from: next.from, outages, items };
    return { action: { target: value, message, receipts: together.map(receiptOf) } };
  },
  finish(state, { memory, notes }, parcel) {
    notes.calledAt = state.now;
    if (parcel.receipts.length === 0) return null;
    const { incidents, messages } = journalOf(state);
    const known = new Set([...incidents.map(({ id }) => id), ...messages.map(({ incident }) => incident)]);
    const receipts = newest([...(memory?.receipts ?? []), ...parcel.receipts]).filter(
      ({ incident }, at, all) => known.has(incident) || at >= all.length - RECEIPTS_KEPT,
    );
    return { receipts, sentAt: Math.max(0, Math.floor(state.wall)) };
  },
};

const isCritical = ({ troubles }: JournalMessage): boolean => troubles[0]?.severity === 'critical';

const receiptOf = ({ incident, number, state }: JournalMessage): Receipt => ({
  incident,
  number,
  isFiring: state === 'firing',
});

/** Keeps the last receipt of each incident. */
function newest(receipts: Receipt[]): Receipt[] {
  const found = new Map<string, Receipt>();
  for (const one of receipts)
    if (one.number > (found.get(one.incident)?.number ?? -1)) found.set(one.incident, one);
  return [...found.values()];
}

const journalOf = ({ table }: State): AlertJournal =>
  readDuty(table, ALERT_JOURNAL, MESH_SUBJECT)?.memory ?? { incidents: [], messages: [] };

const signOfLife = (state: State): AlertMessage => ({
  id: hashText(`${state.self} ${state.wall}`, 12),
  at: Math.floor(state.wall),
  from: hostName(state, state.self),
  items: [],
});

/**
 * Lists the messages that a target has yet to get. Of the messages from before it was added or resumed, it
 * gets only those about problems that still exist. It gets the end of an incident only after its beginning,
 * and nothing about its own failures.
 */
function waitingFor(state: State, { id, name, stamp }: Receiver, sent: Sent | null): JournalMessage[] {
  const { incidents, messages } = journalOf(state);
  const listensSince = Math.max(clampToPast(state, hlcWall(stamp)), alertPauseEndOf(state, name));
  const got = new Map(sent?.receipts.map((one) => [one.incident, one]));
  let wrong: Set<string> | undefined;
  const isStillTrue = (told: JournalMessage): boolean => {
    if (messages.some(({ incident, number }) => incident === told.incident && number > told.number))
      return false;
    wrong ??= new Set(listProblems(state).map(({ key }) => key));
    return told.troubles.some(({ key }) => wrong?.has(key));
  };
  return messages.filter((told) => {
    const last = got.get(told.incident);
    if (told.number <= (last?.number ?? 0) || told.troubles.every(({ key }) => key === `target:${id}`))
      return false;
    const isDue = told.state === 'resolved' ? last?.isFiring : told.at >= listensSince || isStillTrue(told);
    if (!isDue || isRecoveryInDoubt(state, incidents, told)) return false;
    got.set(told.incident, receiptOf(told));
    return true;
  });
}

/**
 * Returns the state of delivery to a target, or null if there is no such target. Successful calls to a
 * watcher are not recorded.
 */
export function alertDeliveryStatus(
  state: State,
  name: string,
): { lastSentAt: Millis | null; error: string | null; tries: number; waiting: number } | null {
  const subject = deliveryDuty.subjects(state).find((one) => one.name === name);
  if (!subject) return null;
  const { memory = null, error = null, tries = 0 } = readDuty(state.table, deliveryDuty, subject) ?? {};
  const waiting = subject.value?.kind === 'watcher' ? 0 : waitingFor(state, subject, memory).length;
  return { lastSentAt: memory?.sentAt ?? null, error, tries, waiting };
}

/** Time for the journal to reach the neighbours. */
const SPREAD_MS = 500;

/**
 * Holds back the message that a host is back, until the other hosts can know that its incident is over
 * (rule U6). True if this host may have been cut off when the message was written. The others would then keep
 * the incident open, and send nothing more.
 */
function isRecoveryInDoubt(state: State, incidents: Incident[], told: JournalMessage): boolean {
  if (told.state !== 'resolved') return false;
  // A message may outlast its incident.
  const incident = incidents.find(({ id }) => id === told.incident);
  if (!told.troubles.some((problem) => needsMajorityToResolve(state, incident, problem))) return false;
  // Use the absolute difference, since the writer's clock may be ahead.
  const sinceSpreadMs = Math.abs(state.wall - told.at) - SPREAD_MS;
  const neighbours = neighboursOf(state).observed.filter((host) => liveHosts(state).includes(host));
  const unheard = neighbours.filter(
    (host) => !isHeard(state, state.membership.peers.get(host), sinceSpreadMs),
  );
  return unheard.length * 2 > neighbours.length || !seesLiveMajority(state);
}
