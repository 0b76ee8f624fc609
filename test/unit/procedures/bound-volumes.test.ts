/** A volume with `o: bind` binds its folder also on the host to which a backup brings it. */
import { writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { withVolumeArrivals } from '../../../agent/data/volumes/arrivals.ts';
import { BindMountLedger } from '../../../agent/drivers/engine/bind-mount-ledger.ts';
import { openNullEngine } from '../../../agent/drivers/engine/none.ts';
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

it('gets no files while the disk of its folder is missing, and the restored folder is accepted', async () => {
  const { root } = await newMesh(1);
  const made = { driver: 'local', options: { type: 'none', o: 'bind', device: root } };
  function arriveAfterUseOn(point: string) {
    writeFileSync(join(root, 'ledger'), JSON.stringify([[root, { point }]]));
    const book = new BindMountLedger(join(root, 'ledger'));
    const engine = { ...openNullEngine(), folders: { book } as never, volumeFolder: async () => root };
    const { arrive } = withVolumeArrivals(engine, join(root, 'arrivals'), async () => undefined);
    return { book, arrival: arrive('crm_db', { made }) };
  }
  await expect(arriveAfterUseOn(root).arrival).rejects.toThrow(`shoal volume accept ${root}`);
  const { book, arrival } = arriveAfterUseOn('/');
  await (await arrival).end(true);
  expect(book.changeOf(root, 'the former folder')).toBe('accepted');
});
