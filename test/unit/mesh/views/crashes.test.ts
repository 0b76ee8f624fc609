/** A service that keeps crashing is never green, and one that has recovered soon is (rule C60). */

import { expect, it } from 'vitest';
import { STACK_LABEL } from '../../../../protocol/base/formats/spec.ts';
import { overallStatus } from '../../../../protocol/views/overview/status.ts';
import { type Mesh, runFor, runUntilTrue, stateOf } from '../../../../sim/mesh/mesh.ts';
import { deployAndWait } from '../deploy-and-wait.ts';
import { release, releaseMesh, service } from '../releases.ts';
import { hostOf } from '../scenario.ts';

const kindsOf = (mesh: Mesh) => overallStatus(stateOf(hostOf(mesh, 1))).troubles.map(({ kind }) => kind);
const deathsIn = ({ hosts }: Mesh): number => hosts.reduce((sum, { engine }) => sum + engine.died, 0);

it.each([
  [2, 0, 'crashing'],
  [20, 0, 'crashing'],
  [20, 120, 'crashing'],
  [75, 0, 'slow-crashes'],
  [2_000, 0, 'slow-crashes'],
])('runs of %i s with pauses of %i s are `%s` at every moment, also without a trial', (run, pause, kind) => {
  const mesh = releaseMesh(1, { tunables: { trialMs: 0 } });
  const spec = service(`app:fail-${run}`);
  if (pause > 0) spec.TaskTemplate.RestartPolicy = { Delay: pause * 1e9 };
  release(mesh, hostOf(mesh, 1), [spec]);
  const stepMs = (run + pause) * 100;
  while (deathsIn(mesh) < 3) runFor(mesh, stepMs);
  while (deathsIn(mesh) < (run < 100 ? 9 : 4)) {
    runFor(mesh, stepMs);
    expect(kindsOf(mesh)).toContain(kind);
  }
});

it('a first deploy that crashes until something else is ready ends well, and then all is well', () => {
  let mesh: Mesh | undefined;
  mesh = releaseMesh(1, {
    image: () => (mesh && deathsIn(mesh) < 4 ? { pullMs: 70_000, exitMs: 1_000, exitCode: 1 } : {}),
  });
  expect(deployAndWait(mesh, [service('app:1')], { timeoutMs: 300_000 }).isGood).toBe(true);
  expect([deathsIn(mesh), kindsOf(mesh)]).toEqual([4, []]);
});

it('a repeated deploy does not end well between two crashes', () => {
  const mesh = releaseMesh(1, { tunables: { trialMs: 0 } });
  release(mesh, hostOf(mesh, 1), [service('app:fail-40')]);
  runUntilTrue(mesh, 200_000, () => deathsIn(mesh) === 3);
  expect(deployAndWait(mesh, [service('app:fail-40')]).isGood).toBe(false);
});

it('a backup that exits with 0 and pauses for an hour excuses no crashes', () => {
  const mesh = releaseMesh(1);
  const backup = service('backup:ok-2');
  backup.TaskTemplate.RestartPolicy = { Delay: 3_600e9 };
  backup.TaskTemplate.ContainerSpec['Mounts'] = [{ Type: 'volume', Source: 'dumps', Target: '/dumps' }];
  const specs = [backup, service('app:fail-90')].map((spec) => ({
    ...spec,
    Labels: { [STACK_LABEL]: 'shop' },
  }));
  release(mesh, hostOf(mesh, 1), specs, undefined, 'shop');
  runFor(mesh, 240_000);
  expect(kindsOf(mesh)).toContain('slow-crashes');
});

it('a worker that keeps exiting with 0 gets a warning, and has no problem while it runs', () => {
  const mesh = releaseMesh(1);
  release(mesh, hostOf(mesh, 1), [service('worker:ok-20')]);
  runFor(mesh, 55_000);
  expect(overallStatus(stateOf(hostOf(mesh, 1)))).toMatchObject({
    isWell: true,
    differences: [{ kind: 'clean-exits' }],
  });
});

it('the deploy of a worker that crashes ends once its previous version runs again', () => {
  const listens = { ports: [], afterMs: 0 };
  const mesh = releaseMesh(1, {
    image: (name) =>
      name === 'worker:2' ? { listens, exitMs: 2_000, exitCode: 1 } : { listens, startMs: 3_000 },
  });
  release(mesh, hostOf(mesh, 1), [service('worker:1')]);
  runFor(mesh, 150_000);
  const { text } = deployAndWait(mesh, [service('worker:2')]);
  expect(JSON.parse(text)).toMatchObject([
    { isLost: true, running: 1, wentBack: true, problems: [{ kind: 'rolled-back' }] },
  ]);
});

it.each([
  ['skips a release that has crashed during its trial', ['1', 'fail-30'], 1],
  ['returns to a release that has crashed once after its trial', ['1', 'fail-90'], undefined],
  ['returns to a release that has crashed once if there is no other', ['fail-30'], undefined],
])('the advised rollback %s', (_, versions, to) => {
  const mesh = releaseMesh(1, { tunables: { trialMs: 60_000, firstTaskMs: 5_000 } });
  for (const version of versions) expect(deployAndWait(mesh, [service(`app:${version}`)]).isGood).toBe(true);
  const deaths = deathsIn(mesh);
  runUntilTrue(mesh, 100_000, () => deathsIn(mesh) > deaths);
  runFor(mesh, 3_000);
  release(mesh, hostOf(mesh, 1), [service('app:fail-20')]);
  runFor(mesh, 70_000);
  const [problem] = overallStatus(stateOf(hostOf(mesh, 1))).troubles;
  expect(problem?.fixes?.[0]?.command).toBe(`shoal rollback app${to ? ` --to ${to}` : ''}`);
});
