/**
 * An address that the name of a service has given goes on leading to that service, and names answer before
 * tasks are healthy.
 */

import { describe, expect, it } from 'vitest';
import { ipBlockOf, parseAddressRange } from '../../../../protocol/base/addresses/range.ts';
import { chooseServiceIpBlock } from '../../../../protocol/base/addresses/service-block.ts';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { VIP_BLOCK_GROUP } from '../../../../protocol/model/services/addresses.ts';
import { beginCommandWrites, writeGroup } from '../../../../protocol/model/services/write.ts';
import { explainDns } from '../../../../protocol/network/dns/explain.ts';
import { applyDelta, createMeshZone } from '../../../../protocol/network/dns/zone.ts';
import { vipTranslationsFor } from '../../../../protocol/network/overlay/translations.ts';
import { serviceTasks } from '../../../../protocol/views/queries/tasks.ts';
import { mergeDockerClientSpec } from '../../../../protocol/views/swarm/given-spec.ts';
import { swarmService } from '../../../../protocol/views/swarm/services.ts';
import { cutPower, type Host, startAgent, stopAgent } from '../../../../sim/machine/host.ts';
import { commandOk, type Mesh, runFor, runUntilTrue, stateOf } from '../../../../sim/mesh/mesh.ts';
import { finding } from '../findings.ts';
import { atRest, hostOf, idsOf, readyMesh } from '../scenario.ts';

const range = parseAddressRange('10.208.0.0/12')!;
const newMesh = (): Mesh =>
  readyMesh(3, { range, image: (name) => (name.startsWith('slow') ? { healthyMs: 20_000 } : {}) });

interface Options extends Partial<ServiceSpec> {
  on?: string;
  hasVolume?: boolean;
}

/** A service of the stack `shop`, without ports. Its image names it in `containersOf`. */
const spec = (
  name: string,
  Replicas: number,
  Image = name,
  { on, hasVolume, ...over }: Options = {},
): ServiceSpec => ({
  Name: `shop_${name}`,
  Mode: { Replicated: { Replicas } },
  TaskTemplate: {
    ContainerSpec: {
      Image,
      Healthcheck: { Test: ['CMD', 'true'] },
      ...(hasVolume && {
        Mounts: [{ Type: 'volume', Source: `${name}_data{{.Task.Slot}}`, Target: '/data' }],
      }),
    },
    ...(on && { Placement: { Constraints: [`node.hostname${on}`] } }),
  },
  ...over,
});
const FRONT = spec('front', 1, 'front', { on: '==h1' });
const VIP = { EndpointSpec: { Mode: 'vip' } };

function deploy(mesh: Mesh, ...services: ServiceSpec[]): unknown {
  const { result } = commandOk(mesh, hostOf(mesh, 1), { command: 'deploy', stack: 'shop', services });
  return result && 'data' in result ? result.data : result;
}

const containersOf = (hosts: readonly Host[], image: string): string[] =>
  hosts
    .flatMap(({ engine }) => [...engine.containers.values()])
    .filter(({ plan, seen }) => plan.image === image && seen.state === 'running')
    .flatMap(({ seen }) => seen.address ?? [])
    .sort();

/** Asks the DNS of the container's own host, or that of `host`. */
function resolve(mesh: Mesh, container: string, name: string, type = 'A', host?: Host): string[] {
  const { id, agent } = host ?? mesh.hosts.find(({ net }) => net.block === ipBlockOf(container))!;
  const zone = createMeshZone('shoal.internal', id);
  const { services, hosts, flat } = agent!.process.zone;
  applyDelta(zone, { serial: 1, services: [...services], hosts, flat });
  return explainDns(zone, name, type, container).answers.map(({ data }) => data);
}
const frontOf = (mesh: Mesh): string => containersOf(mesh.hosts, 'front')[0]!;
const byFront = (mesh: Mesh, name: string, type?: string): string[] =>
  resolve(mesh, frontOf(mesh), name, type);

/**
 * Lists the containers to which the kernel of h1 leads these addresses. An address that is refused gives
 * `refused`.
 */
function behind(mesh: Mesh, addresses: readonly string[]): string[] {
  const host = hostOf(mesh, 1);
  const translations = vipTranslationsFor(stateOf(host), host.net.block!);
  const led = addresses.flatMap((address) => {
    const {
      slots = [],
      to = [],
      isSharded,
    } = translations.find(({ block }) => block === ipBlockOf(address)) ?? {};
    const number = Number(address.split('.')[3]);
    const own = slots.filter(([slot]) => slot === number).map(([, container]) => container);
    const tasks = own.length > 0 || (isSharded && number !== 254) ? own : to;
    return tasks.length > 0 ? tasks : 'refused';
  });
  return [...new Set(led)].sort();
}

function started(...services: ServiceSpec[]): Mesh {
  const mesh = newMesh();
  deploy(mesh, FRONT, ...services);
  atRest(mesh, 60_000);
  return mesh;
}
const serviceOf = (mesh: Mesh, name: string) =>
  [...stateOf(hostOf(mesh, 1)).services.values()].find((one) => one.name === `shop_${name}`)!;

describe('the addresses that a name has given', () => {
  it.each([1, 3])(
    'with %i replicas lead to the service after an update, scaling, a lost host, and rm with a new deploy',
    (replicas) => {
      const mesh = started(spec('app', replicas, 'app:1', { on: '!=h1' }));
      const given = byFront(mesh, 'app');
      expect(given).toHaveLength(replicas);
      const leadTo = (image: string, hosts = mesh.hosts): void => {
        atRest(mesh, 60_000);
        expect(behind(mesh, given)).toEqual(containersOf(hosts, image));
      };
      leadTo('app:1');
      deploy(mesh, spec('app', replicas, 'app:2', { on: '!=h1' }));
      runUntilTrue(mesh, 60_000, () => {
        const running = ['app:1', 'app:2'].flatMap((image) => containersOf(mesh.hosts, image));
        expect(running).toEqual(expect.arrayContaining(behind(mesh, given)));
        return containersOf(mesh.hosts, 'app:1').length === 0;
      });
      leadTo('app:2');
      deploy(mesh, spec('app', 4 - replicas, 'app:2', { on: '!=h1' }));
      leadTo('app:2');
      const lost = mesh.hosts.find((host) => containersOf([host], 'app:2').length > 0)!;
      cutPower(lost);
      leadTo(
        'app:2',
        mesh.hosts.filter((host) => host !== lost),
      );
      commandOk(mesh, hostOf(mesh, 1), { command: 'removeServices', services: ['shop_app'] });
      atRest(mesh, 60_000);
      expect(behind(mesh, given)).toEqual(['refused']);
      deploy(mesh, spec('app', 1, 'app:3'));
      leadTo('app:3');
    },
  );

  it('are one for each wanted replica before any task runs, and reach all tasks later', () => {
    const mesh = newMesh();
    deploy(mesh, FRONT, spec('app', 3, 'app', { on: '==nowhere' }));
    runFor(mesh, 3_000);
    const given = byFront(mesh, 'app');
    expect([given.length, behind(mesh, given)]).toEqual([3, ['refused']]);
    deploy(mesh, spec('app', 3));
    atRest(mesh, 20_000);
    expect(behind(mesh, given)).toEqual(containersOf(mesh.hosts, 'app'));
  });

  it('are one with vip, which Docker shows, and those of the containers with dnsrr, for tasks.app and at the spare resolver', () => {
    const mesh = started(
      spec('app', 3, 'app', VIP),
      spec('own', 2, 'own', { EndpointSpec: { Mode: 'dnsrr' } }),
    );
    const [address, ...more] = byFront(mesh, 'app');
    const containers = containersOf(mesh.hosts, 'app');
    expect([more, behind(mesh, [address!])]).toEqual([[], containers]);
    const shown = (name: string) =>
      swarmService(stateOf(hostOf(mesh, 1)), serviceOf(mesh, name)).Endpoint.VirtualIPs;
    expect([shown('app'), shown('own')]).toEqual([
      [{ NetworkID: expect.any(String), Addr: `${address}/32` }],
      undefined,
    ]);
    expect(byFront(mesh, address!)).toEqual(['app.shop.shoal.internal.']);
    expect(byFront(mesh, 'own').sort()).toEqual(containersOf(mesh.hosts, 'own'));
    expect(byFront(mesh, 'tasks.app').sort()).toEqual(containers);
    expect(resolve(mesh, frontOf(mesh), 'app', 'A', hostOf(mesh, 2)).sort()).toEqual(containers);
  });

  it('of a global service are one for each host', () => {
    const mesh = started(spec('app', 0, 'app', { Mode: { Global: {} } }));
    const given = byFront(mesh, 'app');
    expect(given.map((address) => behind(mesh, [address])).sort()).toEqual(
      containersOf(mesh.hosts, 'app').map((one) => [one]),
    );
    cutPower(hostOf(mesh, 3));
    atRest(mesh, 30_000);
    expect(behind(mesh, given)).toEqual(containersOf(mesh.hosts.slice(0, 2), 'app'));
  });

  it('never lead to the data of another replica', () => {
    const mesh = started(spec('db', 1, 'db', { hasVolume: true, on: '!=h1' }));
    const [given, first] = [byFront(mesh, 'db'), containersOf(mesh.hosts, 'db')];
    deploy(mesh, spec('db', 2, 'db', { hasVolume: true, on: '!=h1' }));
    atRest(mesh, 20_000);
    expect(behind(mesh, given)).toEqual(first);
    cutPower(mesh.hosts.find(({ net }) => net.block === ipBlockOf(first[0]!))!);
    runFor(mesh, 15_000);
    expect(behind(mesh, given)).toEqual(['refused']);
    expect(behind(mesh, byFront(mesh, 'db'))).toEqual([expect.stringMatching(/^10\./)]);
  });

  it('of replicas with volumes include those that are still starting, behind the healthy one', () => {
    const mesh = started(spec('app', 1, 'slow', { hasVolume: true }));
    const first = containersOf(mesh.hosts, 'slow');
    deploy(mesh, spec('app', 3, 'slow', { hasVolume: true }));
    runFor(mesh, 5_000);
    const given = byFront(mesh, 'app');
    expect(given.map((address) => behind(mesh, [address]))).toEqual([first, ['refused'], ['refused']]);
    atRest(mesh, 30_000);
    expect(behind(mesh, given)).toEqual(containersOf(mesh.hosts, 'slow'));
  });

  it('are given to a restarted client before the engine reports its container', () => {
    const mesh = started(spec('app', 1));
    const [host, given] = [hostOf(mesh, 1), byFront(mesh, 'app')];
    const { work, containers } = stateOf(host).local;
    const own = [...work.values()].find(({ slot }) => slot === serviceOf(mesh, 'front').slots[0])!;
    const former = own.address;
    host.agent!.loop.command({ command: 'restartTask', slot: own.slot }, () => undefined);
    while (own.address === former) runFor(mesh, 1);
    runFor(mesh, 10);
    expect(containers.get(own.container)?.state).not.toBe('running');
    expect(resolve(mesh, own.address!, 'app')).toEqual(given);
    expect(stateOf(host).network.placed.get(serviceOf(mesh, 'front').id)?.addresses).toContain(own.address);
  });

  it('include one of a service that is scaled to 0', () => {
    const mesh = started(spec('app', 0));
    const given = byFront(mesh, 'app');
    deploy(mesh, spec('app', 2));
    atRest(mesh, 20_000);
    expect(behind(mesh, given)).toEqual(containersOf(mesh.hosts, 'app'));
  });

  it('are passed over by a service whose name has the same hash', () => {
    const block = chooseServiceIpBlock('shop_app', new Set());
    expect(chooseServiceIpBlock('shop_app', new Set([block]))).not.toBe(block);
  });
});

describe('a service of an older version', () => {
  function older(over: Options): Mesh {
    const mesh = started(spec('app', 1, 'app', over));
    const state = stateOf(hostOf(mesh, 1));
    beginCommandWrites(state);
    writeGroup(state, serviceOf(mesh, 'app').id, VIP_BLOCK_GROUP, null);
    atRest(mesh, 10_000);
    return mesh;
  }

  it('keeps its answers until a deploy says vip, and a note names that line', () => {
    const mesh = older({});
    const before = idsOf(mesh);
    expect(deploy(mesh, spec('app', 1))).toMatchObject([
      { result: 'unchanged', findings: [finding('no-virtual-ip', 'endpoint_mode: vip')] },
    ]);
    expect(byFront(mesh, 'app')).toEqual(containersOf(mesh.hosts, 'app'));
    expect(deploy(mesh, spec('app', 1, 'app', VIP))).toMatchObject([
      { changes: ['endpoint mode'], notes: [] },
    ]);
    atRest(mesh, 10_000);
    expect([byFront(mesh, 'app'), idsOf(mesh)]).toEqual([
      [expect.stringMatching(/^2[45]\d\..*\.254$/)],
      before,
    ]);
  });

  it('gets no address from a stored vip, nor from a Docker client that sends back what it has read', () => {
    for (const over of [VIP, {}]) {
      const mesh = older(over);
      const [state, held] = [stateOf(hostOf(mesh, 1)), serviceOf(mesh, 'app')];
      const read = {
        ...swarmService(state, held).Spec,
        Networks: undefined,
        Mode: { Replicated: { Replicas: 2 } },
      };
      const services = [mergeDockerClientSpec(state, held.spec, read, 50)];
      const edit = { id: held.id, version: held.version, isRollback: false };
      commandOk(mesh, hostOf(mesh, 1), { command: 'deploy', stack: null, services, edit });
      expect(serviceOf(mesh, 'app')).toMatchObject({ block: null, slots: { length: 2 } });
    }
  });
});

describe('before tasks are healthy', () => {
  it('members find themselves first and each other, and other services reach them only while none is healthy', () => {
    const mesh = newMesh();
    deploy(mesh, FRONT, spec('app', 2, 'slow'));
    runFor(mesh, 5_000);
    const members = containersOf(mesh.hosts, 'slow');
    for (const own of members)
      for (const name of ['app', 'tasks.app'])
        expect(resolve(mesh, own, name)).toEqual([own, ...members.filter((other) => other !== own)]);
    expect([...byFront(mesh, '1.app'), ...byFront(mesh, '2.app')].sort()).toEqual(members);
    expect([byFront(mesh, 'tasks.app'), behind(mesh, byFront(mesh, 'app'))]).toEqual([[], members]);
    expect(resolve(mesh, hostOf(mesh, 1).address, 'app', 'A', hostOf(mesh, 1))).toEqual([]);

    atRest(mesh, 30_000);
    deploy(mesh, spec('app', 3, 'slow'));
    runFor(mesh, 5_000);
    expect(byFront(mesh, '3.app')).toHaveLength(1);
    expect(behind(mesh, byFront(mesh, 'app'))).toEqual(members);
  });

  it('the new container of a slot gets its own address for the name of the slot, and others get the healthy one', () => {
    const mesh = started(spec('app', 1));
    deploy(mesh, spec('app', 1, 'slow'));
    runFor(mesh, 5_000);
    const [next = ''] = containersOf(mesh.hosts, 'slow');
    expect([resolve(mesh, next, '1.app'), byFront(mesh, '1.app')]).toEqual([
      [next],
      containersOf(mesh.hosts, 'app'),
    ]);
  });
});

describe('a task that no other host can replace, while its agent is down', () => {
  const DB = spec('db', 1, 'db', { hasVolume: true, on: '==h3' });

  it.each([
    ['is stopped', (host: Host) => stopAgent(host)],
    ['has a full disk', (host: Host) => Object.assign(host.disk, { isFull: true })],
  ])('keeps its name and address when the agent %s, until its container ends', (what, harm) => {
    const mesh = started(DB);
    const [given, db, host] = [byFront(mesh, 'db'), containersOf(mesh.hosts, 'db'), hostOf(mesh, 3)];
    harm(host);
    // A write shows the agent that its disk is full.
    deploy(mesh, spec('other', 0));
    for (let seconds = 0; seconds < 150; seconds++) {
      runFor(mesh, 1_000);
      expect([byFront(mesh, '1.db'), behind(mesh, given)], `${what} for ${seconds} s`).toEqual([db, db]);
    }
    expect(serviceTasks(stateOf(hostOf(mesh, 1)), serviceOf(mesh, 'db'))).toMatchObject([
      { state: 'running', message: expect.stringContaining('no agent is managing it') },
    ]);
    for (const { seen } of host.engine.containers.values()) seen.state = 'exited';
    runFor(mesh, 5_000);
    expect([byFront(mesh, '1.db'), behind(mesh, given)]).toEqual([[], ['refused']]);
  });

  it('is left out after a minute while other tasks serve, and counts again with its agent', () => {
    const mesh = started(spec('app', 0, 'app', { Mode: { Global: {} } }));
    const host = hostOf(mesh, 3);
    stopAgent(host);
    runFor(mesh, 70_000);
    expect(behind(mesh, byFront(mesh, 'app'))).toEqual(containersOf(mesh.hosts.slice(0, 2), 'app'));
    expect(byFront(mesh, 'h3.app')).toEqual(containersOf([host], 'app'));
    startAgent(host);
    atRest(mesh, 20_000);
    expect(behind(mesh, byFront(mesh, 'app'))).toEqual(containersOf(mesh.hosts, 'app'));
  });
});

it('Prometheus finds every agent by one name', () => {
  const mesh = started();
  const targets = byFront(mesh, '_metrics._tcp.hosts', 'SRV').sort();
  expect(targets).toEqual([1, 2, 3].map((at) => `0 1 7081 agent.h${at}.hosts.shoal.internal.`));
  expect(ipBlockOf(byFront(mesh, 'agent.h2.hosts')[0]!)).toBe(hostOf(mesh, 2).net.block);
});

it("only tasks that are global or have their own volumes keep the client's host first", () => {
  const mesh = newMesh();
  const shards = spec('shards', 3, 'shards', { hasVolume: true });
  deploy(mesh, spec('api', 3), shards, spec('probe', 1, 'probe', { Mode: { Global: {} } }));
  atRest(mesh, 30_000);
  const services = [...hostOf(mesh, 1).agent!.process.zone.services.values()];
  const bound = services.filter(({ isHostBound }) => isHostBound).map(({ name }) => name);
  expect(bound.sort()).toEqual(['probe', 'shards']);
});

it("a task on another host is found by its hostname and by Compose's name", () => {
  const mesh = newMesh();
  const db = spec('db', 1, 'db', { on: '==h2' });
  db.TaskTemplate.ContainerSpec.Hostname = 'store-{{.Task.Slot}}';
  deploy(mesh, FRONT, db);
  atRest(mesh, 30_000);
  const [address] = containersOf(mesh.hosts, 'db');
  for (const name of ['store-1', 'shop-db-1']) expect(byFront(mesh, name)).toEqual([address]);
});
