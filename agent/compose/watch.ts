/** Waits until the tasks that replace a Compose project run. */
import { judge, type Standing, type Wanted } from '../../protocol/contract/standing.ts';
import { serviceInfo } from '../../protocol/queries/services.ts';
import { tasksOf } from '../../protocol/queries/tasks.ts';
import type { State } from '../../protocol/state.ts';
import { delay } from '../engine/pace.ts';
import type { Member } from '../member.ts';
import type { Report } from '../operation.ts';

const LOOK_MS = 250;
/** The same containers must run for this long. A program without a health check may count as running just before it fails. */
const STEADY_MS = 5_000;

function look(state: State, wanted: readonly Wanted[]): { standings: Standing[]; containers: string } {
  const seen = wanted.map((one) => {
    const service = state.services.get(one.result.id);
    const tasks = service ? tasksOf(state, service) : [];
    return { standing: judge(one, service && serviceInfo(state, service), tasks), tasks };
  });
  return {
    standings: seen.map(({ standing }) => standing),
    containers: seen.flatMap(({ tasks }) => tasks.map(({ containerId }) => containerId)).join(),
  };
}

/** Tasks that merely wait for others come last, since the cause is elsewhere. */
const troubles = (standings: readonly Standing[]): string[] => [
  ...standings
    .flatMap(({ troubled }) => troubled)
    .toSorted((a, b) => Number(a.state === 'pending') - Number(b.state === 'pending'))
    .map(({ name, state, message }) => `${name}: ${state}${message ? `, ${message}` : ''}`),
  ...standings
    .filter(({ isDone, troubled }) => !isDone && troubled.length === 0)
    .map(({ name, running, desired, progress }) => `${name}: ${progress ?? `${running} of ${desired} run`}`),
];

/** Resolves when all tasks run steadily. Throws one line if a task has failed for good, or after `timeoutMs`. */
export async function untilRunning(
  { loop, compose: { closing } }: Member,
  wanted: readonly Wanted[],
  timeoutMs: number,
  report: Report,
): Promise<void> {
  const end = performance.now() + timeoutMs;
  let steady = { containers: '', since: performance.now() };
  let last: string | undefined;
  for (;;) {
    closing.throwIfAborted();
    const { standings, containers } = loop.read((state) => look(state, wanted));
    const now = performance.now();
    const lines = troubles(standings);
    const isDone = standings.every((standing) => standing.isDone);
    report({ progress: lines });
    last = lines[0] ?? last;
    const isLate = now >= end && (!isDone || (containers !== steady.containers && now >= end + STEADY_MS));
    if (!isDone || containers !== steady.containers) steady = { containers, since: now };
    else if (now - steady.since >= STEADY_MS) return;
    const lost = standings.filter(({ isLost }) => isLost);
    if (lost.length > 0) throw new Error(troubles(lost)[0]);
    if (isLate)
      throw new Error(`not all tasks ran within ${timeoutMs / 1000} s (${last ?? 'containers keep ending'})`);
    await delay(LOOK_MS, closing);
  }
}
