/** Waits until every proxy has confirmed access rules. */
import type { LockInfo } from '../../protocol/base/contract/access.ts';
import { unconfirmedText } from '../../protocol/base/formats/domains.ts';
import type { Context } from '../context.ts';
import { EXIT } from '../failure.ts';
import { oneLine } from '../output/output.ts';
import { lookUntil } from '../wait/look.ts';

/** Returns the exit code. A host that is not alive is named, and not waited for. */
export async function untilLocked(context: Context, isOwn: (lock: LockInfo) => boolean): Promise<number> {
  const look = async () => (await context.call('GET /access', {})).data.locks.filter(isOwn);
  const isOver = ({ fault, unconfirmed }: LockInfo): boolean =>
    fault !== null || !unconfirmed.some(({ state }) => state === 'alive' || state === 'suspect');
  const locks = await lookUntil(look, (all) => all.every(isOver), { timeoutMs: 60_000, everyMs: 250 });
  const faults = locks.flatMap((lock) => {
    if (lock.fault !== null) return `${lock.name}: ${lock.fault}`;
    return lock.unconfirmed.length > 0
      ? `${unconfirmedText(lock)}, where visitors may still have their previous access; \`shoal access ls\` shows when the rule is in effect`
      : [];
  });
  for (const fault of faults) context.tell(`shoal: ${oneLine(fault)}`);
  return faults.length > 0 ? EXIT.failed : EXIT.done;
}
