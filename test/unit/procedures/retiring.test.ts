/** Retiring a host moves or names all its data (rule D14). */
import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { listVolumes } from '../../../protocol/views/queries/volumes.ts';
import { ask, carryOut } from './ask.ts';
import { newMesh, service } from './crm.ts';
import { folderOf, runningOn } from './fakes/engine.ts';
import { readFiles, writeFiles } from './fakes/files.ts';
import { fakeMachine } from './fakes/machine.ts';
import { play } from './mesh.ts';

fakeMachine();

const placed = (spec: ServiceSpec, Replicas: number, ...Constraints: string[]): ServiceSpec => ({
  ...spec,
  Mode: { Replicated: { Replicas } },
  TaskTemplate: { ...spec.TaskTemplate, Placement: { Constraints } },
});
const VOLUMES = ['crm_db', '/srv/shop/uploads'];
const APP = service('crm_app', 'v1', VOLUMES);

/** The service has written its volumes on h1, and is now scaled to 0 with these constraints. */
async function resting(...constraints: string[]) {
  const mesh = await newMesh(3);
  const first = mesh.bed.machines.get('h1')!;
  Object.assign(first.member, { firewall: { known: () => [] } });
  await mesh.deploy('crm', [placed(APP, 1, 'node.hostname==h1')]);
  for (const a of VOLUMES) writeFiles(folderOf(first.docker, a), { a });
  await mesh.deploy('crm', [placed(APP, 0, ...constraints)]);
  async function drain(body: object = { withData: true }) {
    const asked = ask(first, { route: 'POST /hosts/:host/drain', params: { host: 'h1' }, body });
    await play(mesh.bed, 120_000, asked.end);
    expect(asked.end(), asked.said.join()).toBe('done');
    return asked.said.join('\n');
  }
  const homes = () => listVolumes(mesh.state()).map(({ host }) => host);
  const losses = async () =>
    (await carryOut<{ losses: string[] }>(mesh.bed, first, { route: 'GET /leave' })).losses.join('\n');
  return { mesh, drain, homes, losses };
}

it.each(['h2', 'h3'])(
  'a drain moves the volumes of a service without tasks to %s, which suits it',
  async (to) => {
    const { mesh, drain, homes, losses } = await resting(`node.hostname==${to}`);
    expect(await drain()).not.toContain('shoal volume backup');
    expect([homes(), await losses()]).toEqual([[to, to], '']);
    await mesh.order('POST /services/:service/scale', { replicas: 1 }, { service: 'crm_app' });
    const { docker } = mesh.bed.machines.get(to)!;
    expect(runningOn(docker)).toHaveLength(1);
    for (const a of VOLUMES) expect(readFiles(folderOf(docker, a))).toEqual({ a });
  },
);

it('the volumes of one task end on one host', async () => {
  const { drain, homes } = await resting();
  await drain();
  expect([...new Set(homes())]).toEqual([expect.stringMatching(/h[23]/)]);
});

it('a drain goes on if they cannot move, and names them, as `leave` does', async () => {
  const { drain, homes, losses } = await resting('node.hostname==h1');
  for (const said of [await drain(), await losses()])
    for (const volume of VOLUMES) expect(said).toContain(`shoal volume backup ${volume}`);
  expect(homes()).toEqual(['h1', 'h1']);
});

it('a drain goes on if the move fails', async () => {
  const { mesh, drain } = await resting('node.hostname==h2');
  writeFiles(folderOf(mesh.bed.machines.get('h2')!.docker, '/srv/shop/uploads'), { a: 'other files' });
  expect(await drain()).toMatch(
    /\/srv\/shop\/uploads was not moved.*shoal volume backup \/srv\/shop\/uploads/s,
  );
});

it('the volumes of a removed service are named, and stay', async () => {
  const { mesh, drain, homes, losses } = await resting();
  await mesh.order('DELETE /services/:service', undefined, { service: 'crm_app' });
  for (const said of [await drain(), await losses()]) expect(said).toContain('shoal volume move crm_db');
  expect(homes()).toEqual(['h1', 'h1']);
});

it('an unused copy that may have writes of its own is named', async () => {
  const { mesh, losses } = await resting();
  const choose = (host: string) => mesh.order('POST /volumes/:volume/use', { host }, { volume: 'crm_db' });
  await mesh.order('DELETE /services/:service', undefined, { service: 'crm_app' });
  await mesh.order('POST /volumes/:volume/move', { to: 'h2' }, { volume: 'crm_db' });
  expect(await losses()).not.toContain('crm_db');
  await choose('h1');
  await choose('h2');
  expect(await losses()).toContain('shoal volume backup crm_db --host h1');
});

it('a drain for maintenance moves and names nothing', async () => {
  const { drain, homes } = await resting();
  expect([await drain({}), homes()]).toEqual(['', ['h1', 'h1']]);
});
