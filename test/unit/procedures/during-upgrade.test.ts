/** During an upgrade, lost data can be restored, but a procedure that deploys changes nothing (rule K6). */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { serviceNamed } from '../../../protocol/model/services/find.ts';
import { withImage } from '../../../protocol/model/services/image.ts';
import { swarmService } from '../../../protocol/views/swarm/services.ts';
import { startAgent } from '../../../sim/machine/host.ts';
import { CRM, fileOf, type Mesh, service, withCrm } from './crm.ts';
import { sendByDocker } from './docker-client.ts';
import { fakeMachine } from './fakes/machine.ts';
import { kill, play, pullPlug } from './mesh.ts';

fakeMachine();

const REFUSAL = 'deploys and new settings have to wait while';

async function downgrade({ bed }: Mesh, name: string): Promise<void> {
  const machine = bed.machines.get(name)!;
  kill(bed, machine);
  machine.host.isOlder = true;
  startAgent(machine.host);
  await play(bed, 15_000);
}

it('the volumes of a host that has died before its turn are recovered', async () => {
  const mesh = await withCrm(3);
  const lost = mesh.homeOf('crm_db');
  // A restore of the whole stack would have to bring this service back.
  await mesh.order('DELETE /services/:service', undefined, { service: 'crm_migrate' });
  await downgrade(mesh, lost.host.name);
  pullPlug(mesh.bed, mesh.bed.machines.get(lost.host.name)!);
  await play(mesh.bed, 60_000);
  await mesh.order('POST /stacks/:stack/recover', {}, { stack: 'crm' });
  expect([mesh.read(), mesh.running()]).toEqual([CRM.map(() => 'first'), ['crm_app v1', 'crm_db v1']]);
  await expect(mesh.deploy('crm', [service('crm_web', 'v1', [])])).rejects.toThrow(REFUSAL);
});

it.each<[string, (mesh: Mesh) => Promise<unknown>]>([
  ['a restore of the release', (mesh) => mesh.restore('crm', { overwrite: true })],
  ['a restore of the mesh', (mesh) => mesh.restoreAll()],
  ['a restore from a file', async (mesh) => mesh.order('POST /restore', await fileOf(mesh))],
  ['a clone', (mesh) => mesh.order('POST /stacks/:stack/clone', { as: 'copy' }, { stack: 'crm' })],
])('%s is refused before it stops or copies anything', async (_, begin) => {
  const mesh = await withCrm(2);
  mesh.write('second');
  // The first machine takes the orders.
  await downgrade(mesh, [...mesh.bed.machines.keys()][1]!);
  const steps: string[] = [];
  const starts = mesh.started.length;
  mesh.bed.onStep = (_machine, step) => void steps.push(step);
  await expect(begin(mesh)).rejects.toThrow(REFUSAL);
  await play(mesh.bed, 15_000);
  expect(steps.filter((step) => step.startsWith('command '))).toEqual([]);
  expect([mesh.read(), mesh.started.length]).toEqual([CRM.map(() => 'second'), starts]);
});

it("Docker's client can scale a service, but can't change it", async () => {
  const mesh = await withCrm(2);
  await mesh.deploy('site', [service('site_web', 'v1', [])]);
  await downgrade(mesh, 'h2');
  const scaled = (Replicas: number): ServiceSpec => ({
    ...swarmService(mesh.state(), serviceNamed(mesh.state(), 'site_web')!).Spec,
    Mode: { Replicated: { Replicas } },
  });
  expect(await sendByDocker(mesh.bed, scaled(2))).toEqual({ end: 'done', said: '' });
  expect((await sendByDocker(mesh.bed, withImage(scaled(3), 'app:2'))).said).toContain(REFUSAL);
  expect(mesh.running().filter((run) => run === 'site_web v1')).toHaveLength(2);
});
