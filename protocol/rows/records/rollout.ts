/** Written by the steward of an update: the slots that may move to the new generation (rule C9). */

import { MAX_DATE_MS } from '../../base/time.ts';
import { flag, integer, list, object, optional, text } from '../../base/wire/shape.ts';
import { currentGeneration, type Generation } from './generation.ts';
import { bystandersShape, URL_PATH_REPORT_FIELDS } from './host.ts';
import type { RecordKind } from './kind.ts';
import { isWorker } from './member.ts';
import { type RunRecord, runRecordShape } from './run.ts';
import { isRemovedService } from './service.ts';
import { entriesOf, entriesOfService, type Table } from './table.ts';

const MAX_TIMES = 2 ** 30;
const MAX_FAILED_BEFORE = 20;

/**
 * id = service, group = 'update'. Slots are only added within a generation, so rows of several stewards can
 * be united.
 * `floor`: the last generation whose update is complete; claims of older ones are void without tombstones
 * (rule C21).
 */
const parse = object({
  generation: text(80),
  slots: list(text(80), 10_000),
  floor: text(80),
  /**
   * only once slots have started ahead of their turn: those whose old task still gets the requests (rule C97)
   */
  standingBy: optional(list(text(80), 10)),
  /** slots whose new task has failed; `config`: stamp of the UpdateConfig by which that was judged */
  failed: optional(
    object({
      config: text(80),
      slots: list(text(80), 10_000),
      why: text(600),
      /** the first failure is that a switch of volumes had no host (rule D20) */
      isHostless: optional(flag),
    }),
  ),
  /** the proxy of this host has seen the release fail requests (rule C29) */
  requests: optional(object({ config: text(80), why: text(600) })),
  /** the earlier generations of which it has seen that */
  failedBefore: optional(list(text(80), MAX_FAILED_BEFORE)),
  /** Unix ms at which the update to `generation` was complete, and its trial began (rule C59) */
  completedAt: optional(integer(0, MAX_DATE_MS)),
  /** a path that worked before this release has mostly failed since; `at`: Unix ms of a recent failure */
  failingPath: optional(
    object({ ...URL_PATH_REPORT_FIELDS, bystanders: bystandersShape, at: integer(0, MAX_DATE_MS) }),
  ),
  /**
   * only from 0.8: the service has rolled back from the failed version `from` to version `to`; `times`:
   * number of automatic rollbacks since it was created; `at`: Unix ms, shown to people
   */
  back: optional(
    object({
      from: text(80),
      to: text(80),
      why: text(600),
      /** the release has failed requests (rule C29); a stored row may lack it */
      isOfRequests: optional(flag),
      times: integer(1, MAX_TIMES),
      at: integer(0, MAX_DATE_MS),
    }),
  ),
  /** an operator has forced this generation, so the runs of a job's former versions are stopped (rule C58) */
  endsRuns: optional(flag),
  /** the latest tasks that this host has begun, if the service is a scheduled job */
  runs: optional(list<RunRecord>(runRecordShape, 1_000)),
});
type Parsed = ReturnType<typeof parse>;
export type RolloutBody = Pick<Parsed, 'generation' | 'slots' | 'floor'> & Partial<Parsed>;
export type AutoRollbackRecord = NonNullable<Parsed['back']>;
export type FailingRequestPath = NonNullable<Parsed['failingPath']>;

export const rolloutKind: RecordKind<RolloutBody> = {
  writer: 'owner',
  retention: 'disk',
  parse,
  // Otherwise the floor would fall when its steward is removed, and the claims that it voided would count
  // again.
  outlivesOrigin: true,
  mayWrite: (_id, group) => group === 'update',
  isVoid: (entry, table) => isRemovedService(table, entry.row.id),
  affects: (entry, table) => entriesOfService(table, entry.row.id),
};

/**
 * Returns the oldest generation of a service whose claims still count; '' if no update was completed. The
 * floor is never above the generation wanted here: the rows of a newer generation may be late or lost, and no
 * steward may void the wanted claims (rule C21).
 */
export function generationFloor(table: Table, service: string): Generation {
  const known = table.generationFloors.get(service);
  if (known !== undefined) return known;
  const found = findFloor(table, service);
  table.generationFloors.set(service, found);
  return found;
}

/** Returns true if all tasks of a service have reached this generation, and a steward has noted it. */
export const isRolloutComplete = (table: Table, service: string, generation: Generation): boolean =>
  entriesOf(table, 'rollout', service).some(({ body }) => body.floor >= generation);

/**
 * Returns the automatic rollback from this generation; undefined if there was none. Both sides of a partition
 * may have written one, and all hosts choose the same row. `isAllowed` judges the rows of workers (rule T12).
 */
export function autoRollbackFrom(
  table: Table,
  service: string,
  generation: Generation,
  isAllowed: (back: AutoRollbackRecord) => boolean,
): AutoRollbackRecord | undefined {
  let best: AutoRollbackRecord | undefined;
  for (const {
    row,
    body: { back },
  } of entriesOf(table, 'rollout', service)) {
    if (back?.from !== generation || (best && back.to <= best.to)) continue;
    if (!isWorker(table, row.origin) || isAllowed(back)) best = back;
  }
  return best;
}

/** Lists the generations that the writer of this row has seen fail requests. */
export const generationsFailingRequests = ({ generation, requests, failedBefore = [] }: RolloutBody) =>
  (requests ? [...failedBefore, generation] : failedBefore).slice(-MAX_FAILED_BEFORE);

/** Counts how often the service has rolled back automatically. */
export const autoRollbackCount = (table: Table, service: string): number =>
  Math.max(0, ...entriesOf(table, 'rollout', service).map(({ body }) => body.back?.times ?? 0));

function findFloor(table: Table, service: string): Generation {
  let floor = '';
  for (const { body } of entriesOf(table, 'rollout', service)) if (body.floor > floor) floor = body.floor;
  const wanted = floor === '' ? '' : currentGeneration(table, service);
  return floor < wanted ? floor : wanted;
}
