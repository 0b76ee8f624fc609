/**
 * The law of fixes for a whole stack (rule U16). One pasted command has the stack serving, with the newest
 * valid data that any live host or repository has, and the loss that it announced is never smaller than the
 * real one.
 */

import { describe, expect, it } from 'vitest';
import type { FailoverProgress } from '../../../protocol/base/contract/failovers.ts';
import type { RecoveryPlan } from '../../../protocol/base/contract/recovery.ts';
import { standbyLabels } from '../../../protocol/base/formats/standby.ts';
import { hash32 } from '../../../protocol/base/random.ts';
import { allAnonymousVolumes } from '../../../protocol/model/volumes/anonymous.ts';
import { startAgent } from '../../../sim/machine/host.ts';
import { ask, carryOut } from './ask.ts';
import { newMesh, service } from './crm.ts';
import { folderOf } from './fakes/engine.ts';
import { fakeFileTimes } from './fakes/file-times.ts';
import { writeFiles } from './fakes/files.ts';
import { fakeMachine } from './fakes/machine.ts';
import { kill, type Machine, play, pullPlug } from './mesh.ts';
import { operatorAt } from './operator.ts';
import { copiesOf, seeds } from './pasts.ts';
import { wallOf } from './sequences/oracle.ts';
import { spansIn } from './sequences/reading.ts';
import { threeVolumes, VOLUMES } from './three-volumes.ts';

fakeMachine();
fakeFileTimes();

type Scene = Awaited<ReturnType<typeof threeVolumes>>;
const params = { stack: 'crm' };
const RECOVER = { route: 'POST /stacks/:stack/recover', params } as const;
const planOf = ({ bed, live }: Scene) =>
  carryOut<RecoveryPlan>(bed, live()[0]!, { route: 'GET /stacks/:stack/recover', params });
const progressOf = ({ mesh }: Scene) =>
  mesh.order<FailoverProgress>('GET /failovers/:stack', undefined, params);

async function lose({ bed }: Scene, machine: Machine): Promise<void> {
  pullPlug(bed, machine);
  await play(bed, 60_000);
}

/** Plays moves, backups and restores. Returns the writes that a restore has given up. */
async function playPast(scene: Scene, story: string[]): Promise<Set<number>> {
  const { mesh, bed, pick, live, homeOf, inUse } = scene;
  const rejected = new Set<number>();
  for (const step of ['back up', ...[1, 2, 3].map(() => pick(['move', 'back up', 'restore', 'wait']))]) {
    const volume = pick(VOLUMES);
    const before = inUse(volume);
    story.push(`${step} ${volume}`);
    // Tasks write while a backup reads one volume after the other.
    bed.onStep = (_, name) => void (step === 'back up' && name.includes('restic') && scene.write());
    if (step === 'back up') await mesh.backUp('crm');
    if (step === 'move')
      await scene.move(volume, pick(live().filter((one) => one !== homeOf(volume)))).catch(String);
    if (step === 'restore')
      await mesh.order('POST /volumes/:volume/restore', { overwrite: true }, { volume });
    for (const write of before) if (!inUse(volume).includes(write)) rejected.add(write);
    scene.write();
    await play(bed, pick([1_000, 20_000]));
  }
  return rejected;
}

it.each(seeds(10))('one command brings three volumes back (seed %i)', async (seed) => {
  const standbys = VOLUMES.map((volume) => [0, 5_000, 600_000][hash32(`${seed} ${volume}`) % 3]!);
  const scene = await threeVolumes(seed, 2 + (seed % 3), standbys, true);
  const { bed, pick, live, homeOf, inUse, times } = scene;
  const story = [`standbys: ${standbys}`];
  if (pick([true, true, false])) await scene.gather();
  const rejected = await playPast(scene, story);
  const before = VOLUMES.map(inUse);
  const lostAt = wallOf(bed);
  await lose(scene, homeOf('crm_db')!);
  const isValid = (writes: number[]): boolean => !writes.some((one) => rejected.has(one));
  const newest = VOLUMES.map((volume) => Math.max(...copiesOf(scene, volume).filter(isValid).flat()));

  const operator = operatorAt(bed, live()[0]!, story);
  expect(
    operator
      .screen()
      .split(/^(?:warning|risk)\b/m)[0]!
      .match(/(?<=^ +)(fix|or|and): +(bring|.*)/gm),
    operator.told(),
  ).toEqual(['fix:   bring', 'or:    shoal recover crm']);
  const plan = await planOf(scene);
  const announced = await operator.paste(pick([true, false]));
  expect((await progressOf(scene)).waitsFor, operator.told()).toBeNull();
  expect(
    VOLUMES.map((volume) => Math.max(...inUse(volume))),
    operator.told(),
  ).toEqual(newest);
  for (const [at, volume] of VOLUMES.entries()) {
    const missing = before[at]!.filter((one) => !inUse(volume).includes(one));
    const oldest = Math.min(...missing.map((one) => times.get(one)!));
    for (const text of [announced, plan.volumes.find(({ name }) => name === volume)?.loses ?? '']) {
      const since = Math.min(...spansIn(text, lostAt, wallOf(bed)).map(([from]) => from));
      expect(since, `${volume}: ${text}\n${operator.told()}`).toBeLessThanOrEqual(oldest);
    }
  }
});

describe('shoal recover', () => {
  /** The database has a standby, and all volumes are on the host that is returned. */
  async function mixed(hasBackups = true, hosts = 3) {
    const scene = await threeVolumes(1, hosts, [5_000, 0, 0], hasBackups);
    const home = await scene.gather();
    if (hasBackups) await scene.mesh.backUp('crm');
    scene.write();
    await play(scene.bed, 20_000);
    return { ...scene, home };
  }

  it('leaves a volume without a copy waiting, names its fix, and knows that waiting is useless', async () => {
    const scene = await threeVolumes(1, 3, [5_000, 0, 0], false);
    const { mesh, homeOf } = scene;
    const home = homeOf('crm_queue')!;
    if (homeOf('crm_db') !== home) await scene.move('crm_db', home);
    await lose(scene, home);
    const asked = ask(scene.live()[0]!, RECOVER);
    await play(scene.bed, 60_000, asked.end);
    await play(scene.bed, 15_000);
    const { volumes, waiting } = asked.data as RecoveryPlan;
    expect(volumes).toMatchObject([{ name: 'crm_db', source: 'standby' }]);
    expect(JSON.stringify(waiting[0])).toMatch(/crm_queue.*no usable copy.*shoal volume forget crm_queue/);
    expect(await progressOf(scene)).toMatchObject({
      hasFailed: true,
      waitsFor: expect.stringMatching(/waiting for/),
    });
    expect(mesh.running()).toContain('crm_db v1');
    expect(mesh.running()).not.toContain('crm_queue v1');
  });

  it('lists an anonymous volume without a copy as starting empty, but never a named one', async () => {
    const mesh = await newMesh(2);
    const [other, home] = [...mesh.bed.machines.values()] as [Machine, Machine];
    const cache = service('crm_cache', 'v1', []);
    cache.TaskTemplate.ContainerSpec['Mounts'] = [{ Type: 'volume', Target: '/data/db' }];
    const pause = (availability: string) =>
      mesh.order('POST /hosts/:host/availability', { availability }, { host: other.host.name });
    await pause('pause');
    await mesh.deploy('crm', [cache, service('crm_db', 'v1', ['crm_db'])]);
    await pause('active');
    const { volume } = allAnonymousVolumes(mesh.state())[0]!;
    writeFiles(folderOf(home.docker, volume), { key: 'value' });
    await play(mesh.bed, 60_000);
    pullPlug(mesh.bed, home);
    await play(mesh.bed, 60_000);
    expect(operatorAt(mesh.bed, other, []).firstCommand()).toEqual({
      command: 'shoal recover crm',
      effect: 'lets the tasks start empty, and loses all data in /data/db of crm_cache.1',
    });
    const asked = ask(other, RECOVER);
    await play(mesh.bed, 30_000);
    expect(asked.data).toMatchObject({
      volumes: [{ mountedAt: '/data/db of crm_cache.1', source: 'empty' }],
      waiting: [{ name: 'crm_db' }],
    });
    expect(mesh.running()).toEqual(['crm_cache v1']);
  });

  it('changes nothing while the host is there, or only its agent is down', async () => {
    const scene = await mixed();
    expect(await scene.mesh.order(RECOVER.route, {}, params)).toMatchObject({ volumes: [], waiting: [] });
    kill(scene.bed, scene.home);
    await play(scene.bed, 60_000);
    await expect(scene.mesh.order(RECOVER.route, {}, params)).rejects.toThrow('may still be writing');
  });

  it('is refused where a fence may not hold', async () => {
    const mesh = await newMesh(3);
    const fenced = { copies: 1, everyMs: 5_000, isAuto: true, isFenced: true };
    await mesh.deploy('crm', [service('crm_db', 'v1', ['crm_db'], {}, standbyLabels({ crm_db: fenced }))]);
    const home = mesh.homeOf('crm_db');
    const [other] = [...mesh.bed.machines.values()].filter((one) => one !== home);
    for (const machine of [home, other!]) pullPlug(mesh.bed, machine);
    await play(mesh.bed, 60_000);
    await expect(mesh.order(RECOVER.route, {}, params)).rejects.toThrow('may still be writing');
  });

  it('loses no more than the plan that was accepted', async () => {
    const scene = await mixed(true, 4);
    await lose(scene, scene.home);
    const { volumes } = await planOf(scene);
    const standbyHost = volumes.find(({ name }) => name === 'crm_db')!.host!;
    await lose(scene, scene.bed.machines.get(standbyHost)!);
    const accepted = Object.fromEntries(volumes.map(({ name, until }) => [name, until]));
    await expect(scene.mesh.order(RECOVER.route, { accepted }, params)).rejects.toThrow(
      /crm_db would now lose/,
    );
    expect(scene.mesh.running()).toEqual([]);
  });

  it('takes no older data in place of a backup that it cannot read', async () => {
    const scene = await mixed();
    await scene.move('crm_queue', scene.live().find((one) => one !== scene.home)!);
    await scene.move('crm_queue', scene.home);
    await scene.mesh.backUp('crm');
    await lose(scene, scene.home);
    scene.bed.repository.snapshots = null;
    const { volumes, waiting } = await planOf(scene);
    expect(volumes.map(({ name }) => name)).toEqual(['crm_db']);
    expect(JSON.stringify(waiting[0])).toMatch(/cannot read the backups.*shoal volume use crm_queue/);
  });

  it.each([1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12])(
    'goes on after its agent died in step %i',
    async (step) => {
      const scene = await mixed(true, 2);
      const { bed, inUse } = scene;
      const before = VOLUMES.map(inUse);
      await lose(scene, scene.home);
      const first = await planOf(scene);
      const [other] = scene.live() as [Machine];
      let steps = 0;
      bed.onStep = (_, name) =>
        void (/^(command|restore)|rename/.test(name) && ++steps === step && kill(bed, other));
      await play(bed, 60_000, ask(other, RECOVER).end);
      if (other.life.isDead) startAgent(other.host);
      steps = step;
      await play(bed, 60_000);
      const second = await scene.mesh.order<RecoveryPlan>(RECOVER.route, {}, params);
      const losses = ({ volumes }: RecoveryPlan) => volumes.map(({ name, loses }) => `${name}: ${loses}`);
      expect(losses(first)).toEqual(expect.arrayContaining(losses(second)));
      expect(VOLUMES.map(inUse)).toEqual([before[0], before[1]!.slice(0, -1), before[2]!.slice(0, -1)]);
    },
  );
});
