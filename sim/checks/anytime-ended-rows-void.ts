import type { HostId } from '../../protocol/base/identity.ts';
import { slotService } from '../../protocol/base/slot.ts';
import { hlcOfStamp } from '../../protocol/base/time.ts';
import { isKindName, RECORD_KINDS } from '../../protocol/rows/records/index.ts';
import { generationFloor } from '../../protocol/rows/records/rollout.ts';
import { type Row, rowKey } from '../../protocol/rows/records/row.ts';
import { entriesOf, rowIds, type Table } from '../../protocol/rows/records/table.ts';
import { WATERMARK_ROW } from '../../protocol/rows/records/watermark.ts';
import type { Check } from './check.ts';
import { inTurn } from './truth.ts';

/**
 * No host holds void rows: claims below the floor of a completed update, rows that a host wrote about itself
 * before its store was lost, or anything of a service that a watermark has ended.
 */
export const endedRowsVoid: Check = {
  name: 'no void rows are held',
  when: 'anytime',
  source: 'rules C21, R5, W1',
  look: (mesh, memory) =>
    inTurn(mesh, memory).flatMap(({ host, state: { table } }) => [
      ...belowFloor(table).map((row) => `${host.name} holds ${rowKey(row)}, below its service's floor`),
      ...collected(table).map((id) => `${host.name} holds service ${id}, which a watermark has ended`),
      ...ofEarlierEpochs(table).map((row) => `${host.name} holds ${rowKey(row)} of epoch ${row.epoch}`),
    ]),
};

function belowFloor(table: Table): Row[] {
  const below: Row[] = [];
  for (const slot of rowIds(table, 'claim')) {
    const floor = generationFloor(table, slotService(slot));
    for (const { row } of entriesOf(table, 'claim', slot)) if (row.group < floor) below.push(row);
  }
  return below;
}

/** Services that were created before the watermark's `upTo` and are not on its list of living ones. */
const collected = (table: Table): string[] =>
  entriesOf(table, 'watermark', WATERMARK_ROW.id).flatMap(({ row, body }) =>
    rowIds(table, 'service').filter(
      (id) => hlcOfStamp(id) <= Math.min(row.hlc, body.upTo) && !body.living.includes(id),
    ),
  );

/** Rows of an earlier epoch that a host wrote about itself. Its certificate carries the present epoch. */
function ofEarlierEpochs(table: Table): Row[] {
  const epochs = new Map<HostId, number>();
  for (const id of rowIds(table, 'member'))
    for (const { row } of entriesOf(table, 'member', id)) epochs.set(row.origin, row.epoch);
  const lost: Row[] = [];
  for (const row of table.rows.values())
    if (row.epoch < (epochs.get(row.origin) ?? 0) && endsWithEpoch(row)) lost.push(row);
  return lost;
}

const endsWithEpoch = ({ kind }: Row): boolean =>
  isKindName(kind) && RECORD_KINDS[kind].writer === 'owner' && !RECORD_KINDS[kind].outlivesOrigin;
