/**
 * The law of rule D32: a stack's data begins on one host, its standbys choose one host, and a drain, a
 * recovery and a restore keep it together.
 */

import { expect, it } from 'vitest';
import { DEPENDS_ON_LABEL } from '../../../protocol/base/formats/labels.ts';
import { standbyLabels } from '../../../protocol/base/formats/standby.ts';
import { hash32 } from '../../../protocol/base/random.ts';
import { standbysOf } from '../../../protocol/model/volumes/standbys.ts';
import { from, newMesh, service } from './crm.ts';
import { folderOf, runningOn } from './fakes/engine.ts';
import { fakeFileTimes } from './fakes/file-times.ts';
import { writeFiles } from './fakes/files.ts';
import { fakeMachine } from './fakes/machine.ts';
import { play, pullPlug } from './mesh.ts';
import { seeds } from './pasts.ts';
import { threeVolumes, VOLUMES } from './three-volumes.ts';

fakeMachine();
fakeFileTimes();

const params = { stack: 'crm' };

it.each(seeds(6))('three volumes stay on one host (seed %i)', async (seed) => {
  const standbys = VOLUMES.map((volume) => [0, 5_000, 7_000][hash32(`${seed} ${volume}`) % 3]!);
  const { mesh, bed, homeOf, pick, write } = await threeVolumes(seed, 5, standbys, seed % 3 > 0);
  const story = [`standbys: ${standbys}`];
  function expectTogether(): void {
    const homes = VOLUMES.map((volume) => homeOf(volume)?.host.name ?? volume);
    const copies = VOLUMES.flatMap((volume) =>
      standbysOf(mesh.state(), volume).filter((one) => one.isCurrent),
    );
    expect(new Set(homes).size, `${story}: ${homes}`).toBe(1);
    expect(new Set(copies.map(({ host }) => host)).size, `standbys after ${story}`).toBeLessThan(2);
  }
  expectTogether();
  for (const step of seed % 3 > 0 ? [pick(['drain', 'recover']), 'recover'] : ['drain']) {
    const home = homeOf('crm_db')!;
    story.push(step);
    // These are the moves of a drain.
    if (step === 'drain')
      for (const volume of VOLUMES) await mesh.order('POST /volumes/:volume/move', {}, { volume });
    else {
      await mesh.backUp('crm');
      write();
      await play(bed, 20_000);
      pullPlug(bed, home);
      await play(bed, 60_000);
      await mesh.order('POST /stacks/:stack/recover', {}, params);
    }
    await play(bed, 90_000);
    expectTogether();
  }
});

it.each(['recover', 'restore'] as const)('%s brings a lost volume to the rest of its stack', async (verb) => {
  const { mesh, bed, homeOf, live, move } = await threeVolumes(1, 4, [0, 0, 0], true);
  const [, lost, rest] = live().filter((one) => one !== homeOf('crm_db'));
  for (const volume of VOLUMES) {
    const to = volume === 'crm_db' ? lost! : rest!;
    if (homeOf(volume) !== to) await move(volume, to);
  }
  await mesh.backUp('crm');
  pullPlug(bed, lost!);
  await play(bed, 60_000);
  await mesh.order(`POST /stacks/:stack/${verb}`, verb === 'restore' ? { resume: true } : {}, params);
  expect(homeOf('crm_db')?.host.name).toBe(rest!.host.name);
});

/** A database, and a queue and three replicas of an app that each have an anonymous volume. */
async function withAnonymous(seed: number, hasStandby: boolean) {
  const mesh = await newMesh(4, { seed });
  const machines = () => [...mesh.bed.machines.values()].filter(({ life }) => !life.isDead);
  const tasksOf = (name: string) =>
    machines().flatMap((machine) =>
      runningOn(machine.docker).flatMap(({ labels, seen }) =>
        labels['run'] === `${name} v1` ? { machine, seen } : [],
      ),
    );
  const hostsOf = (name: string) => tasksOf(name).map(({ machine }) => machine.host.name);
  const standby = hasStandby ? standbyLabels({ crm_db: { copies: 1, everyMs: 5_000 } }) : {};
  const [queue, web] = [service('crm_queue', 'v1', []), service('crm_web', 'v1', [])];
  for (const { Name, TaskTemplate } of [queue, web])
    Object.assign(TaskTemplate.ContainerSpec, {
      Image: `${Name}:1`,
      Mounts: [{ Type: 'volume', Target: '/data' }],
    });
  web.Mode = { Replicated: { Replicas: 3 } };
  await mesh.order('POST /backups', { repository: from });
  await mesh.deploy('crm', [queue, web, service('crm_db', 'v1', ['crm_db'], {}, standby)]);
  return { mesh, tasksOf, hostsOf };
}

it.each(seeds(6))('an anonymous volume stays with its stack, and replicas spread (seed %i)', async (seed) => {
  const { mesh, tasksOf, hostsOf } = await withAnonymous(seed, seed % 2 === 0);
  function expectPlaced(): void {
    expect(hostsOf('crm_db')).toHaveLength(1);
    expect(hostsOf('crm_queue')).toEqual(hostsOf('crm_db'));
    expect(new Set(hostsOf('crm_web')).size).toBe(3);
  }
  expectPlaced();
  const { machine } = tasksOf('crm_queue')[0]!;
  async function write(): Promise<void> {
    for (const {
      machine: { docker },
      seen,
    } of tasksOf('crm_queue'))
      writeFiles(folderOf(docker, seen.unnamed![0]!.volume), { job: 'one' });
    await play(mesh.bed, 60_000);
  }
  // The queue has its data in the backup, only on the lost host, or has none and moves at once.
  const past = ['empty', 'saved', 'unsaved'][seed % 3];
  if (past === 'unsaved') await mesh.backUp('crm');
  if (past !== 'empty') await write();
  if (past !== 'unsaved') await mesh.backUp('crm');
  await play(mesh.bed, 10_000);
  pullPlug(mesh.bed, machine);
  await play(mesh.bed, 60_000);
  expect([hostsOf('crm_web').length, hostsOf('crm_queue').length]).toEqual([3, Number(past === 'empty')]);
  await write();
  await mesh.order('POST /stacks/:stack/recover', {}, params);
  expectPlaced();
});

/** Deploys three backends with an image each, and an app with three replicas. Returns the backends' hosts. */
async function hostsOfBackends(seed: number, hint: 'mount' | 'dependency' | 'none'): Promise<Set<string>> {
  const mesh = await newMesh(4, { seed });
  const backends = VOLUMES.map((name) => service(name, 'v1', []));
  for (const { Name, TaskTemplate } of backends) {
    const Mounts = hint === 'mount' ? [{ Type: 'volume', Target: '/data' }] : [];
    Object.assign(TaskTemplate.ContainerSpec, { Image: `${Name}:1`, Mounts });
  }
  const needs = { [DEPENDS_ON_LABEL]: VOLUMES.map((name) => `${name}:service_started`).join() };
  const web = service('crm_web', 'v1', [], {}, hint === 'dependency' ? needs : {});
  web.Mode = { Replicated: { Replicas: 3 } };
  await mesh.deploy('crm', [...backends, web]);
  const hostsOf = (names: string[]): string[] =>
    [...mesh.bed.machines].flatMap(([host, { docker }]) =>
      runningOn(docker).flatMap(({ labels }) => (names.includes(labels['run']!.split(' ')[0]!) ? host : [])),
    );
  expect([hostsOf(VOLUMES).length, new Set(hostsOf(['crm_web'])).size]).toEqual([3, 3]);
  return new Set(hostsOf(VOLUMES));
}

it.each(seeds(3))('the anonymous volumes of a file begin on one host (seed %i)', async (seed) => {
  expect((await hostsOfBackends(seed, 'mount')).size).toBe(1);
});

it.each(['none', 'dependency'] as const)(
  'the backends of a file without a volume spread (%s)',
  async (hint) => {
    expect((await hostsOfBackends(1, hint)).size).toBe(3);
  },
);
