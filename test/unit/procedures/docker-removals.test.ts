/** `docker stack rm` removes one service after the other, and cannot confirm anything. */

import { expect, it } from 'vitest';
import { JOINED_SERVICES_LABEL } from '../../../protocol/base/formats/labels.ts';
import { carryOut } from './ask.ts';
import { newMesh, service } from './crm.ts';
import { sendByDocker } from './docker-client.ts';
import { fakeMachine } from './fakes/machine.ts';

fakeMachine();

it("Docker's client removes a service before its sidecars", async () => {
  const mesh = await newMesh(1);
  const [vpn, ...sidecars] = ['vpn', 'one', 'two'].map((name) => service(`shop_${name}`, 'v1', []));
  for (const { TaskTemplate } of sidecars)
    TaskTemplate.ContainerSpec.Labels = { [JOINED_SERVICES_LABEL]: 'network=shop_vpn' };
  await mesh.deploy('shop', [vpn!, ...sidecars]);
  const removal = carryOut(mesh.bed, mesh.bed.machines.get('h1')!, {
    route: 'DELETE /services/:service',
    params: { service: 'shop_vpn' },
  });
  await expect(removal).rejects.toThrow('shop_one uses the network of shop_vpn');
  for (const spec of [vpn!, ...sidecars])
    expect(await sendByDocker(mesh.bed, spec, { removes: true })).toEqual({ end: 'done', said: '' });
  expect(mesh.running()).toEqual([]);
});
