/** The parts that `volume move` and `host drain --with-data` share. */
import { InvalidArgumentError, Option } from 'commander';
import type { MoveProgressLine } from '../../protocol/base/contract/moves.ts';
import { MIN_MOVE_BANDWIDTH, partialMoveMessage } from '../../protocol/base/words/moves.ts';
import { parseBytes } from '../compose/read/amount.ts';
import type { Context } from '../connection/context.ts';

/** A number without a unit is refused, since rsync would read it as KiB and Docker as bytes. */
function parseRate(text: string): number {
  const rate = /[kmg]/i.test(text) ? parseBytes(text.replace(/\/s$/, '')) : undefined;
  if (rate === undefined || rate < MIN_MOVE_BANDWIDTH)
    throw new InvalidArgumentError(
      'Expected bytes per second with a unit, such as 500k or 20M; at least 64k.',
    );
  return rate;
}

export const bandwidthOption = (): Option =>
  new Option('--bwlimit <rate>', 'limit the copy to this many bytes per second, such as 20M').argParser(
    parseRate,
  );

/** Follows the lines of an operation, to report at Ctrl-C what stays on the target host. */
export function watchMoves(context: Context): { onLine(line: object): void; onCancel(): void } {
  let last: MoveProgressLine['copied'] | undefined;
  return {
    onLine(line) {
      if ('copied' in line) last = (line as MoveProgressLine).copied;
    },
    onCancel() {
      const kept = partialMoveMessage(last);
      if (kept !== null) context.tell(kept);
    },
  };
}
