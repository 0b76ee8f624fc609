/** A job runs exactly when its `x-shoal: {runs: ...}` says so (rule C67). */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { deployFromBackup } from '../../agent/data/mesh-backup/carry-out.ts';
import { backupFileShape } from '../../agent/data/mesh-backup/request.ts';
import type { Command } from '../../protocol/base/input.ts';
import { servicesForBackup } from '../../protocol/views/queries/backup.ts';
import { boot, cutPower } from '../../sim/machine/host.ts';
import { runFor, stateOf } from '../../sim/mesh/mesh.ts';
import { imagesOf } from '../unit/mesh/releases.ts';
import { deploying, spec, usersMesh, volume } from '../unit/mesh/users.ts';
import { draw, openProject, PLAIN, SEEDS } from './projects.ts';

const ONCE = { 'shoal.runs': 'once' };

function shop(seed: number, container = {}) {
  const { mesh, tell } = usersMesh(3, { seed });
  let release = 0;
  let asked = 1;
  const startsOn = mesh.hosts.map(
    (host) => () => host.engine.started.filter(({ name }) => name.startsWith('shop_job.')).length,
  );
  function must(command: Command, ms = 30_000): void {
    expect(tell(command, undefined, asked)).toBe('');
    runFor(mesh, ms);
  }
  function deploy(Image = 'job:ok-1', more = {}, ms?: number): void {
    release += 1;
    const job = spec('job', { Image, Env: [`RELEASE=${release}`], ...container }, { Labels: ONCE });
    job.Mode = { Replicated: { Replicas: 1 } };
    job.TaskTemplate.RestartPolicy = { Condition: 'none' };
    const Labels = { 'shoal.depends-on': 'job:service_completed_successfully' };
    must(deploying('shop', [job, spec('web', { Image: `web:${release}` }, { Labels })], more), ms);
  }
  function deployWithoutItsHost(): void {
    const at = startsOn.findIndex((starts) => starts() > 0);
    cutPower(mesh.hosts[at]!);
    asked = at === 0 ? 2 : 1;
    runFor(mesh, 60_000);
    deploy();
    boot(mesh.hosts[at]!);
    runFor(mesh, 30_000);
  }
  function removeAndRestore(): void {
    const services = servicesForBackup(stateOf(mesh.hosts[0]!));
    const stored = backupFileShape.parse({ mesh: '', host: '', at: '', shoal: '', hosts: [], services });
    must({ command: 'removeStack', stack: 'shop' });
    const call = (_: string, { body }: { body: object }) => must(deploying(null, [], body));
    void deployFromBackup(
      { call } as never,
      stored,
      services.map((one) => one.spec),
    );
  }
  function expectRuns(runs: number, after: string): void {
    const starts = startsOn.reduce((sum, count) => sum + count(), 0);
    expect([starts, imagesOf(mesh, 'web')], after).toEqual([runs, [`web:${release}`]]);
  }
  return { must, deploy, deployWithoutItsHost, removeAndRestore, expectRuns };
}

describe.each(SEEDS)('with seed %i', (seed) => {
  it('only `update --force` and a removal without data repeat a job with `runs: once`', async () => {
    const { must, deploy, deployWithoutItsHost, removeAndRestore, expectRuns } = shop(
      seed,
      seed % 2 ? {} : { Mounts: [volume('data')] },
    );
    function deployAfter(command: Command): void {
      must(command);
      deploy();
    }
    const steps: [name: string, runs: number, act: () => void][] = [
      ['deploy', 0, deploy],
      ['compose up', 0, () => deploy('job:ok-2', { rerun: true, renew: true, named: ['job'] })],
      ['update', 0, () => must({ command: 'update', service: 'job', change: { envAdd: ['A=b'] } })],
      ['stop', 0, () => deployAfter({ command: 'stop', names: ['stack:shop'] })],
      ['host down', 0, deployWithoutItsHost],
      ['scale to 0', 0, () => deployAfter({ command: 'scale', service: 'job', replicas: 0 })],
      ['restore', 0, removeAndRestore],
      ['force', 1, () => must({ command: 'update', service: 'job', change: { force: true } })],
      // The success stays with the job's volume, if it has one.
      ['removal', seed % 2, () => deployAfter({ command: 'removeStack', stack: 'shop' })],
    ];
    deploy('job:fail-1');
    deploy();
    let expected = 2;
    for (const [name, runs, act] of await draw(
      fc.shuffledSubarray(steps, { minLength: steps.length }),
      seed,
    )) {
      act();
      expected += runs;
      expectRuns(expected, name);
    }
    removeAndRestore();
    must({ command: 'update', service: 'job', change: { force: true } });
    expectRuns(expected + 1, 'force after a restore');
  });

  it.each([
    ['job:ok-15', 1],
    ['job:fail-15', 2],
  ])('a deploy during the run of %s leads to %i runs', (image, runs) => {
    const { deploy, expectRuns } = shop(seed);
    deploy(image, {}, 3_000);
    deploy();
    expectRuns(runs, image);
  });

  it.each([
    ['once', [1, 0, 0]],
    ['changed', [1, 0, 1]],
    ['always', [1, 1, 1]],
  ])('`runs: %s` starts a new, an unchanged and a changed job %j times', (runs, expected) => {
    const { deploy } = openProject({ ...PLAIN, services: ['seed', 'bb', 'cc', 'dd'] });
    for (const [at, command] of ['a', 'a', 'b'].entries()) {
      const own = { command, 'x-shoal': { runs } };
      const { job, task } = deploy(seed % 2 ? 'shoal' : 'compose', { job: own, task: own }, 1);
      expect([job.starts, task.starts]).toEqual([expected[at], expected[at]]);
    }
  });
});

it.each([
  [{ job: { 'x-shoal': { runs: 'once', once: true } } }, 'remove `once`'],
  [{ task: { 'x-shoal': { runs: 'once', schedule: '0 2 * * *' } } }, '`schedule`'],
  [{ job: { 'x-shoal': { runs: 'once' } }, worker: { volumes_from: ['aa'] } }, '`volumes_from`'],
  [{ job: { deploy: { labels: { 'shoal.runs': 'twice' } } } }, 'once, changed or always'],
])('%j is refused', (shape, why) => {
  const { tell, commandOf } = openProject(PLAIN);
  expect(tell(commandOf('shoal', shape, 1))).toContain(why);
});
