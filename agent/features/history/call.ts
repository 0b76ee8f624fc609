/**
 * The call `history`: the past usage that another host has kept. The answer is a head, then one message for
 * each series.
 */
import { encode } from '../../../protocol/base/wire/codec.ts';
import {
  integer,
  list,
  nullable,
  object,
  ShapeError,
  text,
  type Validator,
} from '../../../protocol/base/wire/shape.ts';
import { oneLine, oneLineOf } from '../../base/system/error-text.ts';
import {
  acceptCall,
  beginCall,
  type CalledHost,
  receiveMessage,
  refuseCall,
} from '../../between/calls/opening.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import { MAX_USAGE_SERIES, SERIES_NAME_BYTES, USAGE_RINGS } from './layout.ts';
import type { StoredUsage, UsageHistory } from './open.ts';
import { FIGURE_INDEXES } from './point.ts';
import { MAX_USAGE_POINTS, type UsageRange } from './range.ts';

const MAX_NAMES = 10_000;

const request = object({
  range: object({
    ring: integer(0, USAGE_RINGS.length - 1),
    firstStep: integer(0, 2 ** 32),
    lastStep: integer(0, 2 ** 32),
    stride: integer(1),
    points: integer(1, MAX_USAGE_POINTS),
  }),
  names: nullable(list(text(), MAX_NAMES)),
});

const figures: Validator<number[]> = (value, path) => {
  const isRight = Array.isArray(value) && value.length === FIGURE_INDEXES.length;
  if (isRight && value.every((one) => Number.isFinite(one) && one >= 0)) return value;
  throw new ShapeError(`${path}: expected ${FIGURE_INDEXES.length} amounts`);
};

const head = object({ count: integer(0, MAX_USAGE_SERIES), fault: nullable(text()) });
const point = object({
  means: figures,
  counts: figures,
  restarts: integer(),
  firstTick: integer(),
  lastTick: integer(),
});
const series = object({ name: text(SERIES_NAME_BYTES), points: list(nullable(point), MAX_USAGE_POINTS) });

export async function serveUsageHistory(
  history: UsageHistory,
  given: unknown,
  stream: CallStream,
): Promise<void> {
  const { range, names } = request(given, 'request');
  if (range.lastStep >= range.firstStep + range.points * range.stride)
    return refuseCall(stream, 'BAD_REQUEST', 'the range has more steps than its points hold');
  const kept = await history.read(range, names).catch(oneLineOf);
  if (typeof kept === 'string') return refuseCall(stream, 'INTERNAL', kept);
  await acceptCall(stream);
  await stream.write(encode({ count: kept.series.size, fault: kept.fault && oneLine(kept.fault) }));
  for (const [name, points] of kept.series) await stream.write(encode({ name, points }));
  await stream.end();
}

/** Throws `CallRefused`, or a one-line error when the stream breaks. */
export async function remoteUsageHistory(
  stream: CallStream,
  question: { range: UsageRange; names: string[] | null },
  peer: CalledHost,
): Promise<StoredUsage> {
  await beginCall(stream, 'history', question, peer);
  const { count, fault } = head(await receiveMessage(stream), 'history');
  const kept: StoredUsage = { series: new Map(), fault };
  for (let left = count; left > 0; left--) {
    const { name, points } = series(await receiveMessage(stream), 'history');
    kept.series.set(name, points);
  }
  return kept;
}
