/** Work that has begun is not begun again, unless the file or a person asks for it (rules C11, C67, J12). */

import { describe, expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { DONE_ON_EXIT_LABEL, RUN_POLICY_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import { servicesForBackup } from '../../../../protocol/views/queries/backup.ts';
import { type ImageModel, running, startEngine, stopEngine } from '../../../../sim/engine/engine.ts';
import { boot, cutPower, type Host, startAgent } from '../../../../sim/machine/host.ts';
import {
  command,
  commandOk,
  deploy,
  heal,
  type Mesh,
  runFor,
  serviceSpec,
  split,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { jobSpec } from '../../../../sim/workload/schedule.ts';
import { told } from '../findings.ts';
import { hostOf, idsOf, readyMesh, starts } from '../scenario.ts';
import { jobMesh, jobOn, problemsOn, ticksOn, until } from '../schedules.ts';
import { shutDown } from '../shutdown.ts';
import { fill } from './volumes/written.ts';

const MODELS: Record<string, Partial<ImageModel>> = {
  done: { exitMs: 1_000, exitCode: 0 },
  bad: { exitMs: 1_000, exitCode: 3 },
  server: { stopCode: 0 },
};
const meshOf = (hosts: number): Mesh => readyMesh(hosts, { image: (name) => MODELS[name] ?? {} });

const NO_KEY = { [DONE_ON_EXIT_LABEL]: 'true' };
const NEVER = { RestartPolicy: { Condition: 'none' as const } };
const volumeAt = (Target: string, Source = 'data') => [{ Type: 'volume', Source, Target }];

const spec = (Image: string, Labels = {}, task = {}, Mounts: object[] = []): ServiceSpec =>
  serviceSpec('work', 1, {
    Labels,
    EndpointSpec: {},
    TaskTemplate: { ContainerSpec: { Image, Mounts }, ...task },
  });

function deployed(hosts: number, one: ServiceSpec): Mesh {
  const mesh = meshOf(hosts);
  deploy(mesh, hostOf(mesh, 1), one);
  runFor(mesh, 40_000);
  return mesh;
}

const holderOf = (mesh: Mesh): Host => mesh.hosts.find(({ engine }) => running(engine).length > 0)!;

function powerOn(host: Host): void {
  boot(host);
  startAgent(host);
}

function reboot(mesh: Mesh, host: Host, offMs = 1_000): void {
  cutPower(host);
  runFor(mesh, offMs);
  powerOn(host);
  runFor(mesh, 60_000);
}

describe('a task with restart: "no"', () => {
  it.each([
    ['its only host loses power', 1, 1_000, []],
    ['one of three hosts reboots', 3, 1_000, []],
    ['its host is lost for long', 3, 120_000, []],
    ['the host of its volume is lost for long', 3, 120_000, volumeAt('/data')],
  ])('has failed if %s, and the next deploy retries it', (_, hosts, offMs, Mounts) => {
    const work = spec('server', {}, NEVER, Mounts);
    const mesh = deployed(hosts, work);
    reboot(mesh, holderOf(mesh), offMs);
    expect(starts(mesh)).toBe(1);
    for (const host of mesh.hosts) expect(problemsOn(host)).toEqual(['job-failed: work.1 has failed']);
    deploy(mesh, hostOf(mesh, 1), work);
    runFor(mesh, 30_000);
    expect([starts(mesh), idsOf(mesh).length]).toEqual([2, 1]);
  });

  it('has failed while its host stays away', () => {
    const mesh = deployed(3, spec('server', {}, NEVER));
    const lost = holderOf(mesh);
    cutPower(lost);
    runFor(mesh, 120_000);
    expect(starts(mesh)).toBe(1);
    expect(problemsOn(mesh.hosts.find((host) => host !== lost)!)).toEqual(['job-failed: work.1 has failed']);
  });

  it('runs on through a partition, and is no failure afterwards', () => {
    const mesh = deployed(3, spec('server', {}, NEVER));
    const [before, cut] = [idsOf(mesh), holderOf(mesh)];
    split(
      mesh,
      [cut],
      mesh.hosts.filter((host) => host !== cut),
    );
    runFor(mesh, 120_000);
    heal(mesh);
    runFor(mesh, 60_000);
    expect([idsOf(mesh), starts(mesh)]).toEqual([before, 1]);
    expect(mesh.hosts.flatMap(problemsOn)).toEqual([]);
  });

  it('has failed after an orderly reboot of its only host', () => {
    const mesh = deployed(1, spec('server', {}, NEVER));
    shutDown(mesh, hostOf(mesh, 1));
    powerOn(hostOf(mesh, 1));
    runFor(mesh, 200_000);
    expect([starts(mesh), problemsOn(hostOf(mesh, 1))]).toEqual([1, ['job-failed: work.1 has failed']]);
  });

  it('moves with a drain', () => {
    const mesh = deployed(3, spec('server', {}, NEVER));
    const drained = holderOf(mesh);
    commandOk(mesh, drained, { command: 'setAvailability', host: drained.name, availability: 'drain' });
    runFor(mesh, 60_000);
    expect([running(drained.engine).length, idsOf(mesh).length]).toEqual([0, 1]);
  });
});

describe('a service without a restart key', () => {
  it('returns after a reboot or a restart of the engine, although it exits with 0 at its stop signal', () => {
    const mesh = deployed(1, spec('server', NO_KEY));
    reboot(mesh, hostOf(mesh, 1));
    expect(idsOf(mesh)).toHaveLength(1);
    stopEngine(hostOf(mesh, 1).engine, 'stopped');
    runFor(mesh, 5_000);
    startEngine(hostOf(mesh, 1).engine);
    runFor(mesh, 60_000);
    expect([idsOf(mesh).length, starts(mesh)]).toEqual([1, 3]);
  });

  const DATABASE = volumeAt('/var/lib/postgresql/data');

  it('stays down if it is a database that crashes during its first start, and says why', () => {
    const mesh = deployed(1, spec('bad', NO_KEY, {}, DATABASE));
    expect(starts(mesh)).toBe(1);
    expect(listProblems(stateOf(hostOf(mesh, 1)))).toMatchObject([
      { done: expect.stringContaining('init scripts on data') },
    ]);
  });

  it.each([
    ['is no database', spec('bad', NO_KEY, {}, volumeAt('/data'))],
    ['gets the key', spec('bad', {}, { RestartPolicy: { Condition: 'any' } }, DATABASE)],
  ])('keeps trying if it %s', (_, work) => {
    expect(starts(deployed(1, work))).toBeGreaterThan(2);
  });

  it.each([
    ['done', { ok: false, failure: { message: expect.stringContaining('`restart: always`') } }],
    ['server', { ok: true }],
  ])('gets the default only if it was not restarted after exit code 0: %s', (image, result) => {
    const mesh = deployed(1, spec(image));
    const before = idsOf(mesh);
    const answer = command(mesh, hostOf(mesh, 1), {
      command: 'deploy',
      stack: null,
      services: [spec(image, NO_KEY)],
    });
    runFor(mesh, 20_000);
    expect(answer.result).toMatchObject(result);
    if (result.ok) expect(idsOf(mesh)).toEqual(before);
  });
});

describe("a job's success", () => {
  const ONCE = { [RUN_POLICY_LABEL]: 'once' };
  const db = { ...spec('server', {}, {}, volumeAt('/data')), Name: 'db' };
  const seeds = (mesh: Mesh): number =>
    mesh.hosts.flatMap(({ engine }) => engine.started).filter(({ name }) => name.includes('work')).length;

  function up(mesh: Mesh, services: ServiceSpec[]): string {
    const { result } = commandOk(mesh, hostOf(mesh, 1), { command: 'deploy', stack: 's', services });
    runFor(mesh, 30_000);
    return result?.ok ? told(result.data) : '';
  }

  function down(mesh: Mesh): void {
    commandOk(mesh, hostOf(mesh, 1), { command: 'removeServices', services: ['work', 'db'] });
    runFor(mesh, 30_000);
  }

  it.each([
    ['its own', volumeAt('/data')],
    ["its stack's", []],
  ])('outlives the stack for as long as %s volume exists', (_, Mounts) => {
    const mesh = meshOf(1);
    const stack = [spec('done', ONCE, {}, Mounts), db];
    up(mesh, stack);
    for (const _round of [1, 2]) {
      down(mesh);
      expect(up(mesh, stack)).toMatch(/work has already run on the data in data/);
    }
    expect(seeds(mesh)).toBe(1);
    down(mesh);
    hostOf(mesh, 1).engine.volumes.delete('data');
    commandOk(mesh, hostOf(mesh, 1), { command: 'volumeGone', volume: 'data' });
    up(mesh, [db]);
    up(mesh, stack);
    expect(seeds(mesh)).toBe(2);
  });

  it.each([
    ['is anonymous', [{ Type: 'volume', Target: '/data' }], [{ Type: 'volume', Target: '/data' }]],
    ['has got another name', volumeAt('/data'), volumeAt('/data', 'other')],
  ])('does not outlive the stack if its volume %s', (_, before, after) => {
    const mesh = meshOf(1);
    const stack = (Mounts: object[]) => [
      spec('done', ONCE),
      { ...spec('server', {}, {}, Mounts), Name: 'db' },
    ];
    up(mesh, stack(before));
    fill(mesh);
    down(mesh);
    const services = stack(after);
    commandOk(mesh, hostOf(mesh, 1), { command: 'deploy', stack: 's', services, confirm: 'all' });
    runFor(mesh, 30_000);
    expect(seeds(mesh)).toBe(2);
  });

  it.each([
    ['named', volumeAt('/data')],
    ['anonymous', [{ Type: 'volume', Target: '/data' }]],
  ])("outlives the job's own removal while the %s volume stays mounted", (_, Mounts) => {
    const mesh = meshOf(1);
    const stack = [spec('done', ONCE), { ...spec('server', {}, {}, Mounts), Name: 'db' }];
    up(mesh, stack);
    fill(mesh);
    for (const again of [stack, stack.slice(0, 1)]) {
      commandOk(mesh, hostOf(mesh, 1), { command: 'removeServices', services: ['work'] });
      runFor(mesh, 30_000);
      up(mesh, again);
    }
    expect(seeds(mesh)).toBe(1);
  });

  it.each([
    ['a failure', spec('bad', ONCE, NEVER)],
    ['a job without `runs: once`', spec('done', NO_KEY)],
  ])('does not outlive the stack for %s', (_, work) => {
    const mesh = meshOf(1);
    up(mesh, [work, db]);
    down(mesh);
    up(mesh, [work, db]);
    expect(seeds(mesh)).toBe(2);
  });

  it.each([
    ['is not run again', spec('done', NO_KEY), 0],
    ['runs again if it had failed', spec('bad', {}, NEVER), 1],
    ['runs again if its volume has not come back', spec('done', NO_KEY, {}, volumeAt('/data')), 1],
  ])('is in a backup, so that on new hosts the job %s', (_, work, runs) => {
    const [saved] = servicesForBackup(stateOf(hostOf(deployed(1, work), 1)));
    const succeededAt = saved?.succeededAt === undefined ? undefined : { work: saved.succeededAt };
    const mesh = meshOf(3);
    commandOk(mesh, hostOf(mesh, 1), {
      command: 'deploy',
      stack: null,
      services: [work],
      exact: true,
      succeededAt,
    });
    runFor(mesh, 60_000);
    expect(starts(mesh)).toBe(runs);
    deploy(mesh, hostOf(mesh, 1), spec('done', NO_KEY, { ForceUpdate: 1 }));
    runFor(mesh, 30_000);
    expect(starts(mesh)).toBe(runs + 1);
  });
});

describe('the last survivor of three hosts', () => {
  const EACH_MINUTE = '0 * * * * *';
  const withTask = (task: object, Mounts: object[] = []) => ({
    TaskTemplate: { ...task, ContainerSpec: { Image: '', Mounts } },
  });

  /** The job runs in second 20. Its host is alone from second 30 on, and the next ticks are 80 and 140. */
  function alone(over: Partial<ServiceSpec> = {}): [Mesh, Host, Host[]] {
    const mesh = jobMesh(3);
    deploy(mesh, hostOf(mesh, 1), jobSpec(EACH_MINUTE, 'job:1', over));
    until(mesh, 30);
    const survivor = mesh.hosts.find((host) => ticksOn([host]).length > 0)!;
    const others = mesh.hosts.filter((host) => host !== survivor);
    for (const host of others) cutPower(host);
    until(mesh, 150);
    return [mesh, survivor, others];
  }

  it('starts no run, says so, and catches up when a host is back', () => {
    const [mesh, survivor, others] = alone();
    expect(ticksOn(mesh.hosts)).toEqual([20]);
    expect(jobOn(survivor).waiting?.why).toMatch(/^most hosts do not answer/);
    const problem = listProblems(stateOf(survivor)).find(({ subject }) => subject.type === 'service');
    expect(problem?.fixes).toMatchObject([
      { does: expect.stringContaining('shoal host rm') },
      { command: expect.stringMatching(/^shoal job run /) },
    ]);
    powerOn(others[0]!);
    until(mesh, 195);
    expect(ticksOn(mesh.hosts)).toEqual([20, 140]);
    expect(problemsOn(survivor)).toEqual([]);
  });

  it('runs the job when a person asks for it, also if a tick follows at once', () => {
    const [mesh, survivor] = alone();
    until(mesh, 199.95);
    commandOk(mesh, survivor, { command: 'runJob', service: jobOn(survivor).name });
    until(mesh, 215);
    expect(jobOn(survivor).runs).toMatchObject([{ isManual: true, result: 'succeeded' }, {}]);
  });

  it('runs it again once a lost host is removed', () => {
    const [mesh, survivor, others] = alone();
    commandOk(mesh, survivor, { command: 'removeHost', host: others[0]!.name });
    until(mesh, 195);
    expect(ticksOn(mesh.hosts)).toEqual([20, 140]);
  });

  it.each([
    ['a constraint', withTask({ Placement: { Constraints: ['node.hostname==h2'] } })],
    ['a volume', withTask({}, volumeAt('/data'))],
  ])('goes on with a job that is bound to it by %s', (_, over) => {
    const [, survivor] = alone(over);
    expect(ticksOn([survivor])).toEqual([20, 80, 140]);
  });

  it('goes on if the others have announced their shutdown', () => {
    const mesh = jobMesh(3);
    deploy(mesh, hostOf(mesh, 1), jobSpec(EACH_MINUTE, 'job:1'));
    until(mesh, 30);
    for (const host of mesh.hosts.slice(1)) shutDown(mesh, host);
    until(mesh, 150);
    expect(ticksOn(mesh.hosts)).toEqual([20, 80, 140]);
  });

  it('goes on with a global job', () => {
    const [, survivor] = alone({ Mode: { GlobalJob: {} } });
    expect(ticksOn([survivor])).toEqual([20, 80, 140]);
  });
});
