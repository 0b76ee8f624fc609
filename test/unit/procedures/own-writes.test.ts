/**
 * A move replaces a copy only if the data in use descends from it (rule D20). Each write is a file, so the
 * disks are the oracle.
 */
import { expect, it } from 'vitest';
import { createRandom, randomBelow } from '../../../protocol/base/random.ts';
import { describeVolumeCopy } from '../../../protocol/base/words/volume-info.ts';
import { bestMoveTarget } from '../../../protocol/control/commands/volumes/move.ts';
import { forgetVolumeCopy } from '../../../protocol/control/commands/volumes/volumes.ts';
import { copiesOf } from '../../../protocol/model/volumes/home.ts';
import { homeRows } from '../../../protocol/model/volumes/home-row.ts';
import { volumeInfo } from '../../../protocol/views/queries/volumes.ts';
import { boot } from '../../../sim/machine/host.ts';
import { commandOk, heal, split, stateOf } from '../../../sim/mesh/mesh.ts';
import { carryOut, type Order } from './ask.ts';
import { from, newMesh, service } from './crm.ts';
import { folderOf, hasVolume, runningOn } from './fakes/engine.ts';
import { readFiles, writeFiles } from './fakes/files.ts';
import { fakeMachine } from './fakes/machine.ts';
import { type Machine, play, pullPlug } from './mesh.ts';

fakeMachine();

const SEEDS = [2, 3, 4];
const volume = 'crm_db';

const writesOn = ({ docker }: Machine): string[] =>
  hasVolume(docker, volume) ? Object.keys(readFiles(folderOf(docker, volume))) : [];

async function sceneOf(seed: number) {
  const mesh = await newMesh(3, { seed });
  const { bed } = mesh;
  const random = createRandom(seed);
  const pick = <T>(all: readonly T[]): T => all[randomBelow(random, all.length)]!;
  const all = () => [...bed.machines.values()];
  const home = () => all().find(({ docker }) => runningOn(docker).length > 0)!;
  const others = () => all().filter((one) => one !== home());
  const write = () => writeFiles(folderOf(home().docker, volume), { [bed.mesh.world.now]: 'row' });
  const order = (at: Machine, route: Order['route'], body: object) =>
    carryOut(bed, at, { route, body, params: { volume } });
  await mesh.order('POST /backups', { repository: from });
  await mesh.deploy('crm', [service('crm_db', 'v1', [volume])]);
  write();
  await mesh.backUp('crm');
  /** the hosts whose copies a move has left since the last restore or choice */
  const passed = new Set<string>();
  return { bed, pick, all, home, others, write, order, passed };
}
type Scene = Awaited<ReturnType<typeof sceneOf>>;

async function move({ bed, pick, home, others, order, passed }: Scene, to = pick(others())): Promise<void> {
  const source = home();
  const { name } = to.host;
  const before = writesOn(to);
  const attempt = () => order(source, 'POST /volumes/:volume/move', { to: name });
  const refusal = await attempt().then(() => null, String);
  expect(writesOn(to), `the writes on ${name}`).toEqual(expect.arrayContaining(before));
  if (before.length === 0 || passed.has(name)) expect(refusal).toBeNull();
  if (refusal !== null) {
    expect(refusal).toContain(`shoal volume rm ${volume} --host ${name}`);
    await carryOut(bed, source, {
      route: 'DELETE /volumes/:volume',
      params: { volume },
      query: { host: name },
    });
    await play(bed, 2_000);
    await attempt();
  }
  passed.add(source.host.name);
}

async function restore({ pick, all, order, passed }: Scene): Promise<void> {
  await order(pick(all()), 'POST /volumes/:volume/restore', { host: pick(all()).host.name, overwrite: true });
  passed.clear();
}

async function choose({ bed, pick, home, others, passed }: Scene): Promise<void> {
  const former = home();
  const rest = others().map(({ host }) => host);
  const next = pick(others().filter((one) => writesOn(one).length > 0));
  const trouble = pick(['none', 'outage', 'partition']);
  if (trouble === 'outage') pullPlug(bed, former);
  if (trouble === 'partition') split(bed.mesh, [former.host], rest);
  await play(bed, 15_000);
  commandOk(bed.mesh, pick(rest), {
    command: 'useVolume',
    volume,
    host: next.host.name,
    isThere: true,
    confirm: 'all',
  });
  if (trouble === 'outage') boot(former.host);
  heal(bed.mesh);
  await play(bed, 30_000);
  passed.clear();
}

function expectWarnings({ home, others, passed }: Scene): void {
  const state = stateOf(home().host);
  const info = volumeInfo(state, volume);
  const hasFreeHost = others().some((one) => writesOn(one).length === 0 || passed.has(one.host.name));
  for (const other of others()) {
    const { id, name } = other.host;
    const hasOwn = writesOn(other).some((write) => !writesOn(home()).includes(write));
    if (!hasOwn && !passed.has(name)) continue;
    const listed = describeVolumeCopy(info, info.copies.find(({ hostId }) => hostId === id)!);
    expect.soft(listed.includes('may have writes'), listed).toBe(hasOwn);
    const advice = forgetVolumeCopy(state, { command: 'forgetVolume', volume, host: name })!.message;
    expect.soft(advice.includes(`shoal volume backup ${volume} --host ${name}`), advice).toBe(hasOwn);
    if (hasOwn) expect.soft(bestMoveTarget(state, volume)).not.toBe(id);
  }
  if (hasFreeHost) expect(bestMoveTarget(state, volume)).toBeTypeOf('string');
}

async function take(scene: Scene, step: (scene: Scene) => Promise<void>): Promise<void> {
  scene.write();
  await step(scene);
  await play(scene.bed, 15_000);
  expectWarnings(scene);
}

it.each(SEEDS)('no move loses a write, and only a restore or a choice blocks one (seed %i)', async (seed) => {
  const scene = await sceneOf(seed);
  await take(scene, move);
  for (let count = 0; count < 14; count++) await take(scene, scene.pick([move, move, move, restore, choose]));
});

it.each([1, 2])('a volume moves back and forth over rows as 0.6 writes them (seed %i)', async (seed) => {
  const scene = await sceneOf(seed);
  for (let count = 0; count < 8; count++) {
    await take(scene, move);
    if (scene.pick([true, false, false])) continue;
    for (const state of scene.all().map(({ host }) => stateOf(host)))
      for (const { body } of [...homeRows(state.table, volume), ...copiesOf(state, volume)])
        delete body.lineage;
  }
});
