import { describe, expect, it } from 'vitest';
import { addressInBlock, parseAddressRange } from '../../../../protocol/base/addresses/range.ts';
import { blockOfHost } from '../../../../protocol/model/leases.ts';
import { allocateContainerIp } from '../../../../protocol/network/overlay/address-owners.ts';
import { running } from '../../../../sim/engine/engine.ts';
import { boot, cutPower, type Host, killAgent, startAgent } from '../../../../sim/machine/host.ts';
import { addHost, commandOk, deploy, runFor, serviceSpec, stateOf } from '../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh } from '../scenario.ts';

const range = parseAddressRange('10.208.0.0/21')!;

const addressesOf = ({ engine }: Host, service: string): string[] =>
  running(engine)
    .flatMap(({ name, address = '' }) => (name.includes(service) ? address : []))
    .sort();

function hostWithTwoServices() {
  const mesh = readyMesh(1, { range });
  const host = hostOf(mesh, 1);
  for (const name of ['web', 'admin']) {
    deploy(mesh, host, serviceSpec(name, 2));
    atRest(mesh, 10_000);
  }
  return { mesh, host };
}

describe('the address of a container (rule L8)', () => {
  it.each(['this version', 'an older version'])(
    'stays with its service through a reboot, if %s gave it',
    (giver) => {
      const { mesh, host } = hostWithTwoServices();
      const [web, admin] = [addressesOf(host, 'web'), addressesOf(host, 'admin')];
      if (giver === 'an older version') {
        killAgent(host);
        host.disk.meta = { ...host.disk.meta, addresses: undefined };
        startAgent(host);
        atRest(mesh, 10_000);
      }
      commandOk(mesh, host, { command: 'scale', service: 'web', replicas: 0 });
      atRest(mesh, 30_000);
      cutPower(host);
      boot(host);
      atRest(mesh, 30_000);
      expect(addressesOf(host, 'admin')).toEqual(admin);
      commandOk(mesh, host, { command: 'scale', service: 'admin', replicas: 5 });
      commandOk(mesh, host, { command: 'scale', service: 'web', replicas: 2 });
      atRest(mesh, 30_000);
      expect(addressesOf(host, 'web')).toEqual(web);
    },
  );

  it('is used again by a service that shrinks and grows', () => {
    const { mesh, host } = hostWithTwoServices();
    for (const replicas of [0, 2, 1, 2, 0, 2]) {
      commandOk(mesh, host, { command: 'scale', service: 'web', replicas });
      atRest(mesh, 30_000);
    }
    expect(Object.keys(host.disk.meta.addresses ?? {})).toHaveLength(4);
  });

  it('goes to another service only when none is fresh, and then the one that has rested longest', () => {
    const { mesh, host } = hostWithTwoServices();
    const [web, admin] = [addressesOf(host, 'web'), addressesOf(host, 'admin')];
    for (const service of ['admin', 'web']) {
      commandOk(mesh, host, { command: 'scale', service, replicas: 0 });
      atRest(mesh, 30_000);
    }
    const block = host.net.block!;
    const taken = Array.from({ length: 238 }, (_, at) => allocateContainerIp(stateOf(host), block, at + 1));
    expect(taken.slice(0, 234)).toEqual(
      Array.from({ length: 234 }, (_, at) => addressInBlock(block, 6 + at)),
    );
    expect([taken.slice(234, 236).sort(), taken.slice(236).sort()]).toEqual([admin, web]);
  });
});

describe('the block of a host that is gone (rule L9)', () => {
  it.each(['left', 'was removed'])('is leased last, if the host %s', (how) => {
    const mesh = readyMesh(2, { range });
    const [host, gone] = [hostOf(mesh, 1), hostOf(mesh, 2)];
    const former = gone.net.block;
    if (how === 'left') commandOk(mesh, gone, { command: 'leave' });
    else cutPower(gone);
    runFor(mesh, 15_000);
    if (how !== 'left') commandOk(mesh, host, { command: 'removeHost', host: 'h2', force: true });
    const blocks = Array.from({ length: 7 }, () => {
      const added = addHost(mesh);
      runFor(mesh, 5_000);
      return blockOfHost(stateOf(host), added.id);
    });
    expect(blocks.indexOf(former ?? -1)).toBe(6);
  });
});
