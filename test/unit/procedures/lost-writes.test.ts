/** An alert names the writes of a host that was only cut off when an operator gave up its copy (rule D5). */

import { describe, expect, it } from 'vitest';
import { formatUtc } from '../../../protocol/base/words/volume-info.ts';
import { listProblems } from '../../../protocol/views/problems/index.ts';
import { TRUE_WALL_MS } from '../../../sim/machine/clocks.ts';
import { boot } from '../../../sim/machine/host.ts';
import { heal, split, stateOf } from '../../../sim/mesh/mesh.ts';
import { fixesText } from '../mesh/advice.ts';
import { ask, carryOut, type Order } from './ask.ts';
import { from, newMesh, service } from './crm.ts';
import { folderOf, runningOn } from './fakes/engine.ts';
import { fakeFileTimes, writeDatedFiles } from './fakes/file-times.ts';
import { fakeMachine } from './fakes/machine.ts';
import { type Machine, play, pullPlug } from './mesh.ts';

fakeMachine();
fakeFileTimes();

async function sceneOf(volume: string) {
  const mesh = await newMesh(3);
  const { bed } = mesh;
  const { world } = bed.mesh;
  await mesh.order('POST /backups', { repository: from });
  await mesh.deploy('crm', [service('crm_db', 'v1', [volume])]);
  const old = mesh.homeOf(volume);
  const [near, far] = [...bed.machines.values()].filter((one) => one !== old) as [Machine, Machine];
  const write = () => writeDatedFiles(world, folderOf(old.docker, volume), { [world.now]: 'row' });
  write();
  await mesh.backUp('crm');
  async function order(route: Order['route'], more: Partial<Order> = {}) {
    const data = await carryOut(bed, near, { route, params: { volume, stack: 'crm' }, ...more });
    await play(bed, 15_000);
    return data;
  }
  async function cutOff(): Promise<void> {
    split(bed.mesh, [old.host], [near.host, far.host]);
    await play(bed, 20_000);
  }
  async function reconnect(): Promise<void> {
    heal(bed.mesh);
    await play(bed, 30_000);
  }
  const restore = () => order('POST /stacks/:stack/restore', { body: { resume: true } });
  const problems = () => listProblems(stateOf(far.host)).filter(({ subject }) => subject.name === volume);
  return { bed, world, old, near, write, order, cutOff, reconnect, restore, problems };
}

async function withLostWrites(volume: string) {
  const scene = await sceneOf(volume);
  await scene.cutOff();
  await scene.restore();
  scene.write();
  const wroteAt = TRUE_WALL_MS + scene.world.now;
  await scene.reconnect();
  return { ...scene, wroteAt };
}

describe.each(['crm_db', '/project/data'])('%s', (volume) => {
  it('has a problem that names the writes after a restore, until they are accepted', async () => {
    const { old, order, problems, wroteAt } = await withLostWrites(volume);
    expect(runningOn(old.docker)).toEqual([]);
    expect(problems()).toMatchObject([{ kind: 'lost-writes' }]);
    const [problem] = problems();
    expect(problem?.text).toContain(`to ${formatUtc(wroteAt + 999)}`);
    expect(fixesText(problem)).toContain(`\`shoal volume backup ${volume} --host ${old.host.name} > FILE\``);
    await order('POST /volumes/:volume/accept');
    expect(problems()).toEqual([]);
  });

  it('has no problem if its host wrote only before the restore', async () => {
    const { write, cutOff, reconnect, restore, problems } = await sceneOf(volume);
    await cutOff();
    write();
    await restore();
    await reconnect();
    expect(problems()).toEqual([]);
  });
});

it('a host that was off has lost no further writes', async () => {
  const { bed, old, restore, problems } = await sceneOf('crm_db');
  pullPlug(bed, old);
  await play(bed, 20_000);
  await restore();
  boot(old.host);
  await play(bed, 30_000);
  expect(problems()).toEqual([]);
});

it('deleting the copy ends the problem', async () => {
  const { old, order, problems } = await withLostWrites('crm_db');
  await order('DELETE /volumes/:volume', { query: { host: old.host.name } });
  expect(problems()).toEqual([]);
});

it('going back to the copy ends the problem, and a second loss is told again', async () => {
  const { old, near, write, order, cutOff, reconnect, problems } = await withLostWrites('crm_db');
  await order('POST /volumes/:volume/use', { body: { host: old.host.name } });
  expect(problems()).toEqual([]);
  await cutOff();
  await order('POST /volumes/:volume/restore', { body: { host: near.host.name, overwrite: true } });
  write();
  await reconnect();
  expect(problems()).toHaveLength(1);
});

it('a move does not bring back the problem of a copy that was chosen again', async () => {
  const { old, near, order, problems } = await withLostWrites('crm_db');
  await order('POST /volumes/:volume/use', { body: { host: old.host.name } });
  await order('DELETE /volumes/:volume', { query: { host: near.host.name } }).catch(String);
  await order('POST /volumes/:volume/move', { body: { to: near.host.name } });
  expect(problems()).toEqual([]);
});

it('the writes after `volume forget` are told too', async () => {
  const { old, write, order, cutOff, reconnect, problems } = await sceneOf('crm_db');
  await cutOff();
  await order('POST /volumes/:volume/forget', { body: { host: old.host.name } });
  write();
  await reconnect();
  expect(problems()).toMatchObject([{ kind: 'lost-writes' }]);
});

it.each([
  { route: 'POST /stacks/:stack/restore', body: { resume: true } },
  { route: 'POST /volumes/:volume/restore', body: {} },
] as const)('$route first warns that the host may still be writing', async (order) => {
  const { bed, old, near, cutOff } = await sceneOf('crm_db');
  await cutOff();
  const { end, said } = ask(near, { ...order, params: { stack: 'crm', volume: 'crm_db' } });
  await play(bed, 60_000, end);
  expect([end(), said[0]]).toEqual([
    'done',
    expect.stringContaining(`make sure that ${old.host.name} is off`),
  ]);
});
