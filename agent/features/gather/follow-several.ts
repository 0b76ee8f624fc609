/**
 * Reads the logs of several services at once. While following, it adds services and tasks that appear later.
 */
import type { LogLine } from '../../../protocol/base/contract/api.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { delay } from '../../base/waiting.ts';
import { followServiceLog, readServiceLog } from './follow-logs.ts';
import { mergeLogs } from './in-order.ts';
import type { LogQuery, LogReadOutcome, LogsContext } from './log-reader.ts';
import type { TaskSelection } from './targets.ts';

const LOOK_MS = 1_000;

const keyOf = ({ service, slot, hostId }: TaskSelection): string => [service.id, slot, hostId].join();

/** Drops single tasks of a service that is already read as a whole. */
const withoutParts = (chosen: readonly TaskSelection[]): TaskSelection[] => {
  const isWhole = ({ slot, hostId }: TaskSelection): boolean => slot === null && hostId === null;
  const whole = new Set(chosen.filter(isWhole).map(({ service }) => service.id));
  return chosen.filter((one) => isWhole(one) || !whole.has(one.service.id));
};

/**
 * Writes all lines until the logs end. While following, `find` runs again every second. `find` returns null
 * when the names no longer match anything.
 */
export async function readSelectedLogs(
  member: LogsContext,
  find: () => TaskSelection[] | null,
  common: Omit<LogQuery, 'slot' | 'hostId' | 'silent'>,
  signal: AbortSignal,
  write: (line: LogLine) => Promise<void>,
): Promise<void> {
  const query = { ...common, silent: new Set<HostId>() };
  if (!query.follow) {
    const outcome: LogReadOutcome = { isReached: false };
    const logs = withoutParts(find() ?? []).map(({ service, slot, hostId }) =>
      readServiceLog(member, service.id, { ...query, slot, hostId, outcome }, signal),
    );
    for await (const line of mergeLogs(logs)) await write(line);
    if (outcome.lastFault && !outcome.isReached)
      await write({
        ...outcome.lastFault,
        line: 'no log could be read: `shoal status` shows what is wrong',
        isFailure: true,
      });
    return;
  }
  const begun = new Map<string, Promise<void>>();
  let reading = 0;
  const begin = async ({ service, slot, hostId }: TaskSelection): Promise<void> => {
    reading += 1;
    await followServiceLog(member, service.id, { ...query, slot, hostId }, signal, write);
    reading -= 1;
  };
  const look = (): boolean => {
    const chosen = find();
    for (const one of withoutParts(chosen ?? [])) {
      const key = keyOf(one);
      if (!begun.has(key)) begun.set(key, begin(one));
    }
    return chosen !== null;
  };
  const isMore = (): boolean => (look() && !query.untilEnd) || reading > 0;
  while (isMore() && !signal.aborted) await delay(LOOK_MS, signal);
  await Promise.all(begun.values());
}
