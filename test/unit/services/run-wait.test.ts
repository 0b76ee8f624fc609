/** A one-off command waits without a limit only for a dependency that is on its way. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { LocalApi } from '../../../agent/between/operations/own-routes.ts';
import { awaitOneOffExit } from '../../../agent/features/run/wait.ts';
import type { TaskInfo } from '../../../protocol/base/contract/api.ts';
import type { DependsOnCondition } from '../../../protocol/base/contract/services.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['performance'] }));
afterEach(() => void vi.useRealTimers());

/** The command is pending for a minute, and then ends with 0. Each look at it takes 10 s. */
function waitBeside(condition: DependsOnCondition, dependency: Partial<TaskInfo>): Promise<number> {
  const end = performance.now() + 60_000;
  const own = () =>
    performance.now() < end ? { state: 'pending', message: 'waiting for db' } : { exitCode: 0 };
  const call = async (route: string, input?: object) => {
    if (route === 'GET /services')
      return { data: [{ name: 'run', dependsOn: [{ service: 'db', condition }] }] };
    if (input) vi.advanceTimersByTime(10_000);
    return { data: [input ? own() : { service: 'db', ...dependency }] };
  };
  return awaitOneOffExit({ call } as LocalApi, 'run', () => undefined, new AbortController().signal);
}

it('waits for a long job and a slow start', async () => {
  expect(await waitBeside('service_completed_successfully', { state: 'running' })).toBe(0);
  expect(await waitBeside('service_healthy', { state: 'starting' })).toBe(0);
});

it.each<[DependsOnCondition, Partial<TaskInfo>]>([
  ['service_completed_successfully', { state: 'failed' }],
  ['service_healthy', { state: 'unhealthy' }],
  ['service_healthy', { state: 'starting', restarts: 3 }],
  ['service_started', { state: 'running' }],
])('gives up on %s with %o', async (condition, dependency) => {
  await expect(waitBeside(condition, dependency)).rejects.toThrow(
    'has not started after 30 s: waiting for db',
  );
});
