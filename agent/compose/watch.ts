/** Waits until the tasks that replace a Compose project run. */
import type { Standing, Wanted } from '../../protocol/contract/standing.ts';
import {
  createWait,
  DEFAULT_TIMEOUT_MS,
  type Look,
  type WaitLimits,
} from '../../protocol/contract/waiting.ts';
import { serviceInfo } from '../../protocol/queries/services.ts';
import { tasksOf } from '../../protocol/queries/tasks.ts';
import type { State } from '../../protocol/state.ts';
import { delay } from '../engine/pace.ts';
import type { Member } from '../member.ts';
import type { Report } from '../operation.ts';

const LOOK_MS = 250;

function look(state: State, wanted: readonly Wanted[]): Look {
  const services = wanted.flatMap(({ result }) => state.services.get(result.id) ?? []);
  return {
    ageOf: (time) => Date.now() - Date.parse(time),
    services: services.map((service) => serviceInfo(state, service)),
    tasks: services.flatMap((service) => tasksOf(state, service)),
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

/** Resolves when all tasks run steadily. Throws one line if a task has failed for good, or the time is up. */
export async function untilRunning(
  { loop, compose: { closing } }: Member,
  wanted: readonly Wanted[],
  limits: WaitLimits,
  report: Report,
): Promise<void> {
  // The project can only come back now, so a health check is not proof enough.
  const judgeNow = createWait(wanted, { ...limits, watchesAll: true });
  let last: string | undefined;
  for (;;) {
    closing.throwIfAborted();
    const { standings, isOver } = judgeNow(
      performance.now(),
      loop.read((state) => look(state, wanted)),
    );
    const lines = troubles(standings);
    report({ progress: lines });
    last = troubles(standings.filter(({ isWatched }) => !isWatched))[0] ?? last;
    if (isOver && standings.every(({ isDone }) => isDone)) return;
    const lost = standings.filter(({ isLost }) => isLost);
    if (lost.length > 0) throw new Error(troubles(lost)[0]);
    const seconds = (limits.timeoutMs ?? DEFAULT_TIMEOUT_MS) / 1000;
    if (isOver)
      throw new Error(`not all tasks ran within ${seconds} s (${last ?? 'containers keep ending'})`);
    await delay(LOOK_MS, closing);
  }
}
