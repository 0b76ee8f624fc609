/** A volume with `o: bind` binds its folder also on the host to which a backup brings it. */
import { tmpdir } from 'node:os';
import { expect, it } from 'vitest';
import { from, type Mesh, newMesh, service, successorOf } from './crm.ts';
import { fakeMachine } from './fakes/machine.ts';
import { play, pullPlug } from './mesh.ts';

fakeMachine();

async function backedUp(): Promise<Mesh> {
  const mesh = await newMesh(2);
  const db = service('crm_db', 'v1', []);
  const DriverConfig = { Name: 'local', Options: { type: 'none', o: 'bind', device: tmpdir() } };
  db.TaskTemplate.ContainerSpec['Mounts'] = [
    { Type: 'volume', Source: 'crm_db', Target: '/db', VolumeOptions: { DriverConfig } },
  ];
  await mesh.order('POST /backups', { repository: from });
  await mesh.deploy('crm', [db]);
  await mesh.backUp('crm');
  return mesh;
}

const outcomeOf = (mesh: Mesh) => [mesh.running(), mesh.homeOf('crm_db').docker.devices];
const BOUND = [['crm_db v1'], { crm_db: tmpdir() }];

it.each(['POST /stacks/:stack/recover', 'POST /volumes/:volume/restore'] as const)('%s', async (route) => {
  const mesh = await backedUp();
  pullPlug(mesh.bed, mesh.homeOf('crm_db'));
  await play(mesh.bed, 60_000);
  await mesh.order(route, {}, { stack: 'crm', volume: 'crm_db' });
  expect(outcomeOf(mesh)).toEqual(BOUND);
});

it('a restore onto new hosts, which do not know its service yet', async () => {
  const fresh = await successorOf(await backedUp());
  await fresh.restore('crm', { from });
  expect(outcomeOf(fresh)).toEqual(BOUND);
});
