/**
 * The memory of alerts: the incidents, and the last messages about them. Each target works through these
 * messages by itself.
 */
import type { Problem, ProblemKind } from '../../../base/contract/problems.ts';
import { encode } from '../../../base/wire/codec.ts';
import {
  flag,
  integer,
  list,
  nullable,
  object,
  oneOf,
  optional,
  text,
  type Validator,
} from '../../../base/wire/shape.ts';
import { unixMsShape } from '../../../model/objects/types/shapes.ts';
import type { DutyMemorySpec } from '../../../rows/records/duty.ts';

export const MAX_ALERT_LINE = 400;
/** The incidents and the messages each get this much of the row's 64 KB. */
export const JOURNAL_PART_BYTES = 26_000;

/** Later versions may add kinds of problems and types of subjects. */
const about = {
  key: text(400),
  kind: text(40) as Validator<ProblemKind>,
  severity: oneOf('critical', 'warning'),
  subject: object({ type: text(40) as Validator<Problem['subject']['type']>, name: text(MAX_ALERT_LINE) }),
  text: text(MAX_ALERT_LINE),
  command: text(MAX_ALERT_LINE),
};

/**
 * `isCause` is false for a problem that another one has caused. Nothing reads `by`, the host that has
 * reported it, but hosts of 0.8 refuse a journal without it.
 */
const member = object({ ...about, isCause: flag, isOver: flag, by: optional(text(80)) });
export type IncidentProblem = ReturnType<typeof member>;

const incident = object({
  id: text(40),
  /** the number of its last message */
  number: integer(),
  /** Unix ms; null while the incident is open */
  endedAt: nullable(unixMsShape),
  isFlapping: flag,
  /** The incident says that hosts are away, and was opened by a minority of the hosts. */
  isOfMinority: flag,
  /** a hash of what was reported about the tasks of its lost hosts; empty once they have settled */
  toldTasks: optional(text(40)),
  members: list(member, 10_000),
});
export type Incident = ReturnType<typeof incident>;

const fix = object({
  command: nullable(text(MAX_ALERT_LINE)),
  does: text(MAX_ALERT_LINE),
  loses: nullable(text(MAX_ALERT_LINE)),
});

const message = object({
  incident: text(40),
  number: integer(),
  state: oneOf('firing', 'resolved'),
  /** what visitors of the affected domains get */
  outages: optional(list(text(MAX_ALERT_LINE), 100)),
  at: unixMsShape,
  from: text(MAX_ALERT_LINE),
  troubles: list(
    object({
      ...about,
      cause: nullable(text(MAX_ALERT_LINE)),
      done: nullable(text(MAX_ALERT_LINE)),
      fixes: optional(list(fix, 10)),
    }),
    100,
  ),
});
export type JournalMessage = ReturnType<typeof message>;

const shape = object({ incidents: list(incident, 10_000), messages: list(message, 10_000) });
export type AlertJournal = ReturnType<typeof shape>;

export const alertMessageId = ({ incident, number }: JournalMessage): string => `${incident}-${number}`;

/**
 * Merges the journals of both sides of a partition (rule U8). The minority has reported the other hosts as
 * away, although they were healthy. So those messages are dropped, unless they are sent already. The incident
 * stays, and its end is sent to the targets that got them.
 */
function unite(later: AlertJournal, other: AlertJournal): AlertJournal {
  const incidents = new Map<string, Incident>();
  for (const one of [...later.incidents, ...other.incidents])
    if (one.number > (incidents.get(one.id)?.number ?? -1)) incidents.set(one.id, one);
  const isOneSided = (id: string): boolean =>
    [later, other].some((side) => !side.incidents.some((one) => one.id === id));
  const isRefuted = ({ incident: id, state }: JournalMessage): boolean =>
    state === 'firing' && incidents.get(id)?.isOfMinority === true && isOneSided(id);
  const messages = new Map([...other.messages, ...later.messages].map((one) => [alertMessageId(one), one]));
  return trimJournal({
    incidents: [...incidents.values()],
    messages: [...messages.values()].filter((one) => !isRefuted(one)).sort((a, b) => a.at - b.at),
  });
}

export const ALERT_JOURNAL: DutyMemorySpec<AlertJournal> = { type: 'alerts', shape, unite };

export const encodedSize = (value: unknown): number => encode(value).length;

/**
 * Drops what does not fit into the row: first the oldest of what is over, then the oldest messages and the
 * newest incidents.
 */
export function trimJournal({ incidents, messages }: AlertJournal): AlertJournal {
  const open = new Set(incidents.flatMap(({ id, endedAt }) => (endedAt === null ? id : [])));
  const [overMessages, openMessages] = split(messages, ({ incident: id }) => open.has(id));
  const [overIncidents, openIncidents] = split(incidents, ({ id }) => open.has(id));
  return {
    incidents: within(incidents, [...overIncidents, ...openIncidents.reverse()]),
    messages: within(messages, [...overMessages, ...openMessages]),
  };
}

const split = <T>(all: T[], isOpen: (one: T) => boolean): [T[], T[]] => [
  all.filter((one) => !isOpen(one)),
  all.filter(isOpen),
];

function within<T>(all: T[], leastNeededFirst: T[]): T[] {
  let excess = encodedSize(all) - JOURNAL_PART_BYTES;
  const dropped = new Set<T>();
  for (const one of leastNeededFirst) {
    if (excess <= 0) break;
    dropped.add(one);
    excess -= encodedSize(one);
  }
  return all.filter((one) => !dropped.has(one));
}
