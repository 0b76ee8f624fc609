/** A command ends well only if its release runs: the rules of its wait, against a simulated mesh. */
import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../protocol/contract/spec.ts';
import { wantedOf } from '../../../protocol/contract/standing.ts';
import { createWait, type WaitLimits } from '../../../protocol/contract/waiting.ts';
import { listServices } from '../../../protocol/queries/services.ts';
import { tasksOf } from '../../../protocol/queries/tasks.ts';
import { commandOk, type Mesh, runFor, stateOf } from '../../../sim/mesh.ts';
import { AFTER_MIGRATION, imagesOf, infoOf, release, releaseMesh, service, shop } from './releases.ts';
import { hostOf } from './scenario.ts';

/** Deploys and waits as the command line does. `meanwhile` runs after the first look. */
function deployAndWait(mesh: Mesh, specs: ServiceSpec[], limits: WaitLimits = {}, meanwhile = () => {}) {
  const host = hostOf(mesh, 1);
  const from = mesh.world.now;
  const judgeNow = createWait(wantedOf(specs, release(mesh, host, specs, limits.monitorMs)), limits);
  for (let looks = 0; ; looks++) {
    const state = stateOf(host);
    const tasks = [...state.services.values()].flatMap((one) => tasksOf(state, one));
    const ageOf = (time: string): number => state.wall - Date.parse(time);
    const { standings, isOver } = judgeNow(mesh.world.now, { services: listServices(state), tasks, ageOf });
    const seconds = (mesh.world.now - from) / 1000;
    if (isOver)
      return { isGood: standings.every(({ isDone }) => isDone), seconds, text: JSON.stringify(standings) };
    if (looks === 0) meanwhile();
    runFor(mesh, 250);
  }
}

it('a first deploy watches tasks without a health check, also when it is repeated', () => {
  const mesh = releaseMesh(2);
  expect(deployAndWait(mesh, [service('db:slow-1')]).seconds).toBeLessThan(4);
  const good = deployAndWait(mesh, [service('web:1')], { timeoutMs: 2_000 });
  expect(good).toMatchObject({ isGood: true, seconds: expect.toSatisfy((s: number) => s > 5) });
  expect(deployAndWait(mesh, [service('web:1')]).seconds).toBeLessThan(1);
  for (let time = 0; time < 2; time++)
    expect(deployAndWait(mesh, [service('bad:fail-3')], { timeoutMs: 10_000 }).isGood).toBe(false);
});

it('a first task that fails and then outlasts the watch is good', () => {
  let starts = 0;
  const mesh = releaseMesh(1, { image: () => (starts === 0 ? { exitMs: 1_000, exitCode: 1 } : {}) });
  const mend = (): void => {
    runFor(mesh, 4_000);
    starts = 1;
  };
  expect(deployAndWait(mesh, [service('web:1')], {}, mend).isGood).toBe(true);
  expect(hostOf(mesh, 1).engine.started.length).toBeGreaterThan(1);
});

it.each([
  ['a failing migration', shop('fail-15', '2'), /migrate:fail-15 says why/],
  ['a crash at once', shop('ok-2', 'fail-0.2'), /app:fail-0.2 says why/],
  ['a crash after 8 s', shop('ok-2', 'fail-8'), /app:fail-8 says why/],
])('%s ends the wait badly with its cause, and the next good release ends it well', (_, bad, cause) => {
  const mesh = releaseMesh(2);
  expect(deployAndWait(mesh, shop('ok-1', '1')).isGood).toBe(true);
  for (let time = 0; time < 2; time++)
    expect(deployAndWait(mesh, bad)).toMatchObject({ isGood: false, text: expect.stringMatching(cause) });
  expect(imagesOf(mesh, 'app').filter((image) => image === 'app:1')).toHaveLength(2);
  expect(deployAndWait(mesh, shop('ok-3', '3'), { timeoutMs: 10_000 }).isGood).toBe(true);
  expect(imagesOf(mesh, 'app')).toEqual(['app:3', 'app:3']);
});

it('waits for a long migration, unless it was given a timeout', () => {
  const mesh = releaseMesh(1);
  expect(deployAndWait(mesh, shop('ok-90', '1', 1)).isGood).toBe(true);
  expect(deployAndWait(mesh, shop('ok-91', '1', 1), { timeoutMs: 20_000 }).isGood).toBe(false);
});

it.each(['update', 'remove'])('ends badly when another command comes to %s the service', (what) => {
  const mesh = releaseMesh(2);
  deployAndWait(mesh, [service('web:1')]);
  const other = (): void =>
    void commandOk(
      mesh,
      hostOf(mesh, 2),
      what === 'update'
        ? { command: 'update', service: 'web', change: { image: 'web:3' } }
        : { command: 'removeServices', services: ['web'] },
    );
  expect(deployAndWait(mesh, [service('web:2')], {}, other)).toMatchObject({
    isGood: false,
    text: expect.stringContaining('another command has'),
  });
});

it('a repeated deploy ends badly if the update that it finds under way goes back', () => {
  const mesh = releaseMesh(1);
  const web = (image: string): ServiceSpec[] => [
    { ...service(image), UpdateConfig: { FailureAction: 'rollback' } },
  ];
  deployAndWait(mesh, web('web:1'));
  release(mesh, hostOf(mesh, 1), web('web:fail-8'));
  expect(deployAndWait(mesh, web('web:fail-8')).isGood).toBe(false);
});

it('gives up on an awaited job that fails again and again', () => {
  const mesh = releaseMesh(1);
  const job = service('migrate:fail-5');
  job.TaskTemplate.RestartPolicy = { Condition: 'on-failure', Delay: 1e9 };
  const { isGood, seconds } = deployAndWait(mesh, [job, service('app:1', 1, AFTER_MIGRATION)]);
  expect({ isGood, isInTime: seconds < 150 }).toEqual({ isGood: false, isInTime: true });
});

it("the update of a job that has failed names the job's last line", () => {
  const mesh = releaseMesh(1);
  deployAndWait(mesh, [service('migrate:ok-1')]);
  deployAndWait(mesh, [service('migrate:fail-1')]);
  runFor(mesh, 2_000);
  expect(infoOf(mesh, 'migrate')?.progress).toMatch(/migrate:fail-1 says why/);
});
