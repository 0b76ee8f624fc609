/** One host's last turn at a duty: what the duty remembers, and how its last try has ended (rule U1). */
import type { HostId } from '../../base/identity.ts';
import { MAX_DATE_MS } from '../../base/time.ts';
import {
  dictionary,
  integer,
  nullable,
  object,
  readIfValid,
  text,
  type Validator,
} from '../../base/wire/shape.ts';
import type { RecordKind, RowEntry } from './kind.ts';
import { isWorker } from './member.ts';
import { entriesOf, type Table } from './table.ts';

export const MAX_DUTY_TURN = 2 ** 48;
export const MAX_DUTY_ERROR_LENGTH = 400;

/** id = `TYPE NAME`, group = 'turn' */
const parse = object({
  /** id of the subject; a later subject of the same name starts without memory */
  of: text(300),
  turn: integer(1, MAX_DUTY_TURN),
  /** the last turn of each other host that the writer had read */
  seen: dictionary(integer(1, MAX_DUTY_TURN), 10_000),
  /** Each type of duty checks its own memory. */
  memory: (value: unknown): unknown => value ?? null,
  /** `tries`: failed tries in a row; `at`: Unix ms of the last one; `pauseMs`: the time until the next one */
  failure: nullable(
    object({
      tries: integer(1, MAX_DUTY_TURN),
      error: text(MAX_DUTY_ERROR_LENGTH),
      at: integer(0, MAX_DATE_MS),
      pauseMs: integer(),
    }),
  ),
});
export type DutyBody = ReturnType<typeof parse>;

export const dutyKind: RecordKind<DutyBody> = {
  writer: 'owner',
  retention: 'disk',
  parse,
  // No row voids this one: older versions keep it anyway, and all hosts must store the same rows.
  outlivesOrigin: true,
  mayWrite: (_id, group) => group === 'turn',
};

/** The thing that a duty is done for, such as a target of alerts. */
export interface DutySubject {
  name: string;
  id: string;
}

/** The part of a duty's declaration that a reader of its rows needs. */
export interface DutyMemorySpec<Memory> {
  type: string;
  shape: Validator<Memory>;
  /**
   * Joins the memories of two hosts that have not read each other, as after a partition. Absent: the later
   * turn counts.
   */
  unite?(later: Memory, other: Memory): Memory;
}

export const dutyId = (type: string, { name }: Pick<DutySubject, 'name'>): string =>
  `${type} ${name.replaceAll('/', ' ')}`.slice(0, 300);

/**
 * Returns the rows of a duty, the highest turn first. Rows of workers do not count, or a worker could silence
 * alerts.
 */
export const dutyTurns = (table: Table, type: string, subject: DutySubject): RowEntry<DutyBody>[] =>
  entriesOf(table, 'duty', dutyId(type, subject))
    .filter(({ row, body }) => body.of === subject.id && !isWorker(table, row.origin))
    .sort((a, b) => b.body.turn - a.body.turn || (a.row.origin < b.row.origin ? 1 : -1));

interface DutyStatus<Memory> {
  memory: Memory | null;
  /** the host of the last turn */
  host: HostId;
  /** failed tries since the last good one */
  tries: number;
  error: string | null;
}

/** Returns null if no host has written a turn. */
export function readDuty<Memory>(
  table: Table,
  { type, shape, unite }: DutyMemorySpec<Memory>,
  subject: DutySubject,
): DutyStatus<Memory> | null {
  const turns = dutyTurns(table, type, subject);
  const [last] = turns;
  if (!last) return null;
  const isRead = ({ row, body }: RowEntry<DutyBody>): boolean =>
    turns.some((later) => later.body.turn > body.turn && (later.body.seen[row.origin] ?? 0) >= body.turn);
  const memories = (unite ? turns.filter((one) => !isRead(one)) : [last])
    .map(({ body }) => (body.memory === null ? undefined : readIfValid(shape, body.memory, '')))
    .filter((one) => one !== undefined);
  const { failure } = last.body;
  return {
    memory: memories.length === 0 ? null : memories.reduce((all, one) => unite?.(all, one) ?? all),
    host: last.row.origin,
    tries: failure?.tries ?? 0,
    error: failure?.error ?? null,
  };
}
