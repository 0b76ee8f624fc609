/**
 * The law of a host that returns after a recovery (rule D5): an alert names each volume that has newer data
 * there, and the printed commands bring that data back.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { FailoverPlan } from '../../../protocol/base/contract/failovers.ts';
import { hash32 } from '../../../protocol/base/random.ts';
import { formatUtc } from '../../../protocol/base/words/volume-info.ts';
import { volumeHome } from '../../../protocol/model/volumes/home.ts';
import { listProblems } from '../../../protocol/views/problems/index.ts';
import { boot } from '../../../sim/machine/host.ts';
import { fakeFileTimes } from './fakes/file-times.ts';
import { fakeMachine } from './fakes/machine.ts';
import { kill, play, pullPlug } from './mesh.ts';
import { commandsIn, orderOf } from './paste.ts';
import { seeds } from './pasts.ts';
import { wallOf } from './sequences/oracle.ts';
import { threeVolumes, VOLUMES } from './three-volumes.ts';

fakeMachine();
fakeFileTimes();

type Scene = Awaited<ReturnType<typeof threeVolumes>>;
const params = { stack: 'crm' };

async function recoverAndReturn({ mesh, bed, homeOf, write }: Scene): Promise<void> {
  const home = homeOf('crm_db')!;
  pullPlug(bed, home);
  await play(bed, 60_000);
  await mesh.order('POST /stacks/:stack/recover', {}, params);
  write();
  boot(home.host);
  await play(bed, 30_000);
}

const problemsOf = ({ mesh }: Scene) => listProblems(mesh.state());

/** Pastes each command that goes back, once. */
async function goBack(scene: Scene): Promise<string[]> {
  const fixes = problemsOf(scene).flatMap(({ fixes = [] }) => fixes);
  const commands = new Set(fixes.flatMap(({ command, loses }) => (loses && command) || []));
  for (const { route, body, params } of [...commands].map(orderOf))
    await scene.mesh.order(route, body as object, params);
  await play(scene.bed, 30_000);
  return [...commands];
}

it.each(seeds(6))('its newer data is announced and comes back (seed %i)', async (seed) => {
  const standbys = VOLUMES.map((volume) => [0, 0, 600_000][hash32(`${seed} ${volume}`) % 3]!);
  const scene = await threeVolumes(seed, 3, standbys, true);
  const { mesh, bed, pick, live, move, inUse } = scene;
  const home = await scene.gather();
  await mesh.backUp('crm');
  scene.write();
  for (const volume of VOLUMES.filter(() => pick([true, false])))
    for (const to of [live().find((one) => one !== home)!, home]) await move(volume, to);
  scene.write();
  await play(bed, 5_000);
  const before = VOLUMES.map(inUse);
  await recoverAndReturn(scene);
  const told = JSON.stringify(problemsOf(scene).map(({ text, cause }) => [text, cause]));
  for (const volume of VOLUMES) expect(told).toContain(volume);
  const commands = await goBack(scene);
  expect(VOLUMES.map(inUse), `${commands}`).toEqual(before);
  expect(problemsOf(scene).filter(({ kind }) => kind === 'lost-writes')).toEqual([]);
});

it('one undo takes back the standby and the backups, and no alert names an unchanged volume', async () => {
  const scene = await threeVolumes(1, 3, [5_000, 0, 0], true);
  await scene.gather();
  await scene.mesh.backUp('crm');
  await play(scene.bed, 10_000);
  const before = VOLUMES.map(scene.inUse);
  await recoverAndReturn(scene);
  expect(problemsOf(scene).map(({ kind }) => kind)).toEqual(['set-aside']);
  expect(await goBack(scene)).toEqual(['shoal failover crm --undo --yes']);
  expect(VOLUMES.map(scene.inUse)).toEqual(before);
});

it('announces its data also if a recovery has taken set-aside data', async () => {
  const scene = await threeVolumes(1, 2, [5_000, 5_000, 5_000], false);
  const { mesh, bed, inUse } = scene;
  await scene.gather();
  await play(bed, 20_000);
  await recoverAndReturn(scene);
  const spare = scene.live().find((one) => one !== scene.homeOf('crm_db'))!;
  const specs = [...mesh.state().services.values()].map(({ spec }) => ({ ...spec, Labels: {} }));
  await mesh.deploy('crm', specs);
  await play(bed, 60_000);
  scene.write();
  const before = VOLUMES.map(inUse);
  await recoverAndReturn(scene);
  expect(scene.homeOf('crm_db')).toBe(spare);
  const commands = await goBack(scene);
  expect(VOLUMES.map(inUse), `${commands}`).toEqual(before);
});

describe('an undo that takes along a volume without a standby', () => {
  const volume = 'crm_queue';
  const undo = ({ mesh }: Scene, force = false) =>
    mesh.order<FailoverPlan>('POST /failovers/:stack', { action: 'undo', force }, params);

  async function backedUp(): Promise<Scene> {
    const scene = await threeVolumes(1, 4, [5_000, 0, 0], true);
    await scene.gather();
    await scene.mesh.backUp('crm');
    await play(scene.bed, 10_000);
    return scene;
  }

  it('needs --force while a container has that volume on a host without an agent', async () => {
    const scene = await backedUp();
    const former = scene.homeOf(volume)!.host;
    await recoverAndReturn(scene);
    const apart = scene.live().find((one) => one.host !== former && one !== scene.homeOf('crm_db'))!;
    if (scene.homeOf(volume) !== apart) await scene.move(volume, apart);
    kill(scene.bed, apart);
    await play(scene.bed, 30_000);
    await expect(undo(scene)).rejects.toThrow(`${apart.host.name} may still be writing`);
    expect(volumeHome(scene.mesh.state(), 'crm_db')).not.toBe(former.id);
    await undo(scene, true);
    expect(volumeHome(scene.mesh.state(), volume)).toBe(former.id);
  });

  it('is refused if that copy is missing', async () => {
    const scene = await backedUp();
    const { root } = scene.homeOf(volume)!.docker;
    await recoverAndReturn(scene);
    rmSync(join(root, volume), { recursive: true });
    await expect(undo(scene)).rejects.toThrow(`${volume} is missing on its host`);
  });

  it('announces the writes to it from before the failover, and the way back to them', async () => {
    const scene = await backedUp();
    const { mesh, bed, inUse } = scene;
    const home = scene.homeOf(volume)!;
    pullPlug(bed, home);
    await play(bed, 60_000);
    await mesh.order('POST /volumes/:volume/restore', {}, { volume });
    const writtenAt = formatUtc(wallOf(bed));
    scene.write();
    await play(bed, 60_000);
    await mesh.order('POST /stacks/:stack/recover', {}, params);
    boot(home.host);
    await play(bed, 30_000);
    const present = inUse(volume);
    const { cost, notes } = await undo(scene);
    expect(/since (.+? UTC)/.exec(cost)![1]! <= writtenAt, cost).toBe(true);
    expect(inUse(volume)).not.toEqual(present);
    const back = orderOf(commandsIn(notes.join()).find((command) => command.includes(volume))!);
    await mesh.order(back.route, back.body as object, back.params);
    expect(inUse(volume)).toEqual(present);
  });

  it('leaves out a copy that was forgotten before, also after a later move', async () => {
    const scene = await backedUp();
    const { mesh, bed, homeOf, live, move } = scene;
    const home = homeOf(volume)!;
    const others = live().filter((one) => one !== home);
    await move('crm_db', others[0]!);
    pullPlug(bed, home);
    await play(bed, 60_000);
    await mesh.order('POST /volumes/:volume/forget', { host: home.host.name }, { volume });
    boot(home.host);
    await play(bed, 30_000);
    await move('crm_db', home);
    await play(bed, 60_000);
    await recoverAndReturn(scene);
    await move(volume, others.find((one) => one !== homeOf(volume))!);
    const { volumes } = await undo(scene);
    expect(volumes.map(({ name }) => name)).not.toContain(volume);
  });
});
