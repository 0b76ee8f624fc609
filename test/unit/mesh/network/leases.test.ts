import { describe, expect, it } from 'vitest';
import { addressInBlock, ipBlockOf, parseAddressRange } from '../../../../protocol/base/addresses/range.ts';
import { DEFAULT_TUNABLES } from '../../../../protocol/base/config.ts';
import type { IncomingEvent } from '../../../../protocol/base/input.ts';
import { blockLeasesOf, blockOfHost } from '../../../../protocol/model/leases.ts';
import { secondaryResolver } from '../../../../protocol/network/overlay/spare-resolver.ts';
import { die, running, takeAway } from '../../../../sim/engine/engine.ts';
import { hostIdOf } from '../../../../sim/machine/crypto.ts';
import { type Host, killAgent, startAgent } from '../../../../sim/machine/host.ts';
import {
  addHost,
  commandOk,
  createMesh,
  deploy,
  heal,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  split,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { partition } from '../../../../sim/network/paths.ts';
import { after } from '../../../../sim/world/world.ts';
import { atRest, hostOf, idsOf, readyMesh, runningOn } from '../scenario.ts';

const RANGE = parseAddressRange('10.208.0.0/21')!;

/** True if each host has a block of its own with a network, and all hosts agree. */
function isSettled(mesh: Mesh): boolean {
  const views = mesh.hosts.map((host) => mesh.hosts.map(({ id }) => blockOfHost(stateOf(host), id)));
  const own = mesh.hosts.map((host) => stateOf(host).network.up?.block);
  const isKnown = own.every((block) => block !== undefined) && new Set(own).size === own.length;
  return isKnown && views.every((view) => view.join() === own.join());
}

const addressesOf = (host: Host): (number | undefined)[] =>
  running(host.engine).map(({ address }) => ipBlockOf(address ?? ''));

describe('addresses of the overlay network', () => {
  it('carry the new MTU of a host to the others', () => {
    const mesh = readyMesh(2, { range: RANGE });
    const [host, other] = mesh.hosts as [Host, Host];
    host.net.mtu = 1_280;
    host.agent!.loop.post({
      kind: 'network',
      up: { ...stateOf(host).network.up!, mtu: 1_280 },
      failure: null,
    });
    runFor(mesh, 2_000);
    expect(blockLeasesOf(stateOf(other)).of.get(host.id)?.mtu).toBe(1_280);
  });

  it('come in one block for each host, which all hosts know', () => {
    const mesh = readyMesh(5, { range: RANGE });
    expect(isSettled(mesh)).toBe(true);
  });

  it('must be there before a restarted agent answers names, if they come soon (rule N7)', () => {
    const mesh = readyMesh(1, { range: RANGE });
    const host = hostOf(mesh, 1);
    deploy(mesh, host, serviceSpec('web', 1));
    atRest(mesh, 5_000);
    for (const comes of [true, false]) {
      killAgent(host);
      startAgent(host);
      const { loop, process } = host.agent!;
      const { post } = loop;
      const held: IncomingEvent[] = [];
      loop.post = (event) => void (event.kind === 'network' ? held.push(event) : post(event));
      runFor(mesh, 8_000);
      expect(process.zone.services.size).toBe(0);
      if (comes) for (const event of held) post(event);
      runUntilTrue(mesh, comes ? 100 : 3_000, () => process.zone.services.size > 0);
      expect(process.zone.flat).toHaveLength(comes ? 1 : 0);
    }
  });

  it('include a second resolver for containers, on another host that can be reached (rule N3)', () => {
    const mesh = readyMesh(3, { range: RANGE });
    const gateways = mesh.hosts.map(({ net }) => addressInBlock(net.block!, 1));
    for (const [at, host] of mesh.hosts.entries()) {
      const state = stateOf(host);
      const [first = ''] = secondaryResolver(state);
      expect(gateways.toSpliced(at, 1)).toContain(first);
      state.network.up!.lost = [ipBlockOf(first)!];
      const [second = ''] = secondaryResolver(state);
      expect(gateways.toSpliced(at, 1).filter((other) => other !== first)).toEqual([second]);
      state.network.up!.lost = mesh.hosts.flatMap(({ net }) => net.block ?? []);
      expect(secondaryResolver(state)).toEqual([]);
    }
  });

  it('never come from a block that contains the address of a member', () => {
    const mesh = readyMesh(3, { range: parseAddressRange('10.0.0.0/22')! });
    const taken = mesh.hosts.map(({ net }) => net.block).toSorted();
    expect(taken).toEqual(['10.0.1.0', '10.0.2.0', '10.0.3.0'].map(ipBlockOf));
  });

  it('go to a waiting host as soon as another one gives up its block', () => {
    const mesh = createMesh({ hosts: 3, range: parseAddressRange('10.208.0.0/23')! });
    runFor(mesh, 10_000);
    const ownBlock = (host: Host) => blockOfHost(stateOf(host), host.id);
    const late = mesh.hosts.find((host) => ownBlock(host) === undefined)!;
    expect(stateOf(late).network.failure).toContain('10.208.0.0/23 is free for this host');
    commandOk(mesh, mesh.hosts.find((host) => host !== late)!, { command: 'leave' });
    runUntilTrue(mesh, 5_000, () => ownBlock(late) !== undefined && late.net.block === ownBlock(late));
    runFor(mesh, 500);
    expect(stateOf(late).network.failure).toBe(null);
  });

  it('pass the firewall of other hosts until the container has had time to end', () => {
    const mesh = readyMesh(3, { range: RANGE });
    deploy(mesh, hostOf(mesh, 1), serviceSpec('asker', 3));
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 2));
    atRest(mesh, 10_000);
    const named = () =>
      [...(hostOf(mesh, 1).agent?.process.zone.services.values() ?? [])]
        .filter(({ name }) => name === 'web')
        .flatMap(({ tasks }) => tasks.map(({ containerAddress = '' }) => containerAddress));
    const before = named();
    commandOk(mesh, hostOf(mesh, 1), { command: 'scale', service: 'web', replicas: 1 });
    runUntilTrue(mesh, 5_000, () => named().length === 1);
    const [left = ''] = before.filter((address) => !named().includes(address));
    // Leave out the container's own host, which knows when it has ended.
    const others = mesh.hosts.filter(({ net }) => net.block !== ipBlockOf(left));
    const letThrough = () => others.map((host) => stateOf(host).network.told.includes(`"${left}"`));
    const { drainMs, stopGraceMs } = DEFAULT_TUNABLES;
    // A container that is killed at the end of its grace period still has to close its connections.
    runFor(mesh, drainMs + stopGraceMs + 1_500);
    expect(letThrough()).toEqual([true, true]);
    runFor(mesh, 2_000);
    expect(letThrough()).toEqual([false, false]);
  });

  it('are given to older containers as soon as the network exists, without an interruption', () => {
    const mesh = readyMesh(2, { range: RANGE });
    const host = hostOf(mesh, 1);
    const up = stateOf(host).network.up;
    host.agent!.loop.post({ kind: 'network', up: null, failure: 'nft is not installed' });
    deploy(mesh, host, serviceSpec('gate', 0, { Mode: { Global: {} } }));
    runUntilTrue(mesh, 10_000, () => runningOn(host).length === 1);
    runFor(mesh, 5_000);
    expect(addressesOf(host)).not.toContain(up!.block);
    host.agent!.loop.post({ kind: 'network', up, failure: null });
    let fewest = 2;
    runUntilTrue(mesh, 60_000, () => {
      fewest = Math.min(fewest, runningOn(host).length);
      return addressesOf(host).join() === `${up!.block}`;
    });
    expect(fewest).toBe(1);
    atRest(mesh, 30_000);
  });

  it('that two hosts have leased apart stay with the older lease, and the other host takes a new block', () => {
    const mesh = readyMesh(3, { range: RANGE });
    deploy(mesh, hostOf(mesh, 1), serviceSpec('gate', 0, { Mode: { Global: {} } }));
    runFor(mesh, 5_000);
    const [h1, h2, h3, h4, h5] = [1, 2, 3, 4, 5].map((index) => hostIdOf(`h${index}`));
    partition(mesh.net.paths, [
      [h1!, h3!, h4!],
      [h2!, h5!],
    ]);
    addHost(mesh);
    runFor(mesh, 5_000);
    addHost(mesh);
    runFor(mesh, 5_000);
    const [older, younger] = [hostOf(mesh, 4), hostOf(mesh, 5)];
    const taken = blockOfHost(stateOf(older), older.id);
    expect(blockOfHost(stateOf(younger), younger.id)).toBe(taken);
    const before = runningOn(older);
    expect(before).toHaveLength(1);
    expect(runningOn(younger)).toHaveLength(1);
    heal(mesh);
    let fewest = 2;
    runUntilTrue(mesh, 60_000, () => {
      fewest = Math.min(fewest, runningOn(younger).length);
      return isSettled(mesh) && addressesOf(younger).every((block) => block === younger.net.block);
    });
    expect(fewest).toBe(1);
    expect(blockOfHost(stateOf(younger), older.id)).toBe(taken);
    expect(runningOn(older)).toEqual(expect.arrayContaining(before));
    atRest(mesh, 30_000);
  });

  it('leave DNS as soon as their tunnel is broken', () => {
    const mesh = readyMesh(2, { range: RANGE });
    const [asked, broken] = [hostOf(mesh, 1), hostOf(mesh, 2)];
    deploy(mesh, asked, serviceSpec('web', 2));
    atRest(mesh, 10_000);
    runFor(mesh, 15_000);
    const { up } = stateOf(asked).network;
    asked.net.lost = [broken.net.block!];
    asked.agent!.loop.post({ kind: 'network', up: { ...up!, lost: asked.net.lost }, failure: null });
    runFor(mesh, 100);
    const tasks = [...asked.agent!.process.zone.services.values()].flatMap((service) => service.tasks);
    expect(tasks.filter(({ lost }) => lost).map(({ host }) => host)).toEqual([broken.id]);
  });

  it.each([
    ['ends', (host: Host, name: string) => die(host.engine, name, 1)],
    ['is removed', (host: Host, name: string) => takeAway(host.engine, name)],
    [
      'has ended when the engine is asked',
      (host: Host, name: string) => {
        host.engine.trouble.losesEvents = true;
        die(host.engine, name, 1);
        host.engine.trouble.losesEvents = false;
        host.agent!.loop.post({
          kind: 'engine',
          event: { event: 'inventory', containers: running(host.engine) },
        });
      },
    ],
  ])('leave DNS if the container %s while the image of its replacement is still pulled', (_how, end) => {
    const mesh = readyMesh(1, { range: RANGE, image: () => ({ pullMs: 20_000 }) });
    const host = hostOf(mesh, 1);
    const { up } = stateOf(host).network;
    host.agent!.loop.post({ kind: 'network', up: null, failure: 'nft is not installed' });
    deploy(mesh, host, serviceSpec('web', 1));
    runUntilTrue(mesh, 40_000, () => runningOn(host).length === 1);
    runFor(mesh, 15_000);
    host.engine.images.clear();
    host.agent!.loop.post({ kind: 'network', up, failure: null });
    runFor(mesh, 3_000);
    const named = () => [...host.agent!.process.zone.services.values()].flatMap(({ tasks }) => tasks);
    expect(named()).toHaveLength(1);
    end(host, running(host.engine)[0]!.name);
    runFor(mesh, 500);
    expect(named()).toEqual([]);
    runUntilTrue(mesh, 60_000, () => addressesOf(host).join() === `${up!.block}` && named().length === 1);
  });

  it('change only after the old container was drained, if both need the same host port', () => {
    const mesh = readyMesh(2, { range: RANGE });
    const [host, other] = [hostOf(mesh, 1), hostOf(mesh, 2)];
    const { up } = stateOf(host).network;
    host.agent!.loop.post({ kind: 'network', up: null, failure: 'nft is not installed' });
    const port = { TargetPort: 80, PublishedPort: 8080, PublishMode: 'host' as const };
    deploy(mesh, host, serviceSpec('web', 2, { EndpointSpec: { Ports: [port] } }));
    runFor(mesh, 10_000);
    host.agent!.loop.post({ kind: 'network', up, failure: null });
    runUntilTrue(mesh, 5_000, () => stateOf(host).local.ending.size === 1);
    const named = () => [...host.agent!.process.zone.services.values()].flatMap(({ tasks }) => tasks);
    expect(named().map((task) => task.host)).toEqual([other.id]);
    expect(runningOn(host)).toHaveLength(1);
    runUntilTrue(mesh, 20_000, () => addressesOf(host).join() === `${up!.block}` && named().length === 2);
  });

  it('let one of two containers yield after a heal, even if published ports are closed (rule C10)', () => {
    const mesh = readyMesh(3, { range: RANGE });
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 3));
    atRest(mesh, 10_000);
    const before = idsOf(mesh);
    for (const { wire } of mesh.hosts) {
      const { probe } = wire;
      wire.probe = (from, address, port, timeoutMs, done) => {
        const isFlat = mesh.hosts.some(({ engine }) =>
          running(engine).some((seen) => seen.address === address),
        );
        if (port === from.port) probe(from, address, port, timeoutMs, done);
        else
          after(mesh.world, isFlat ? 1 : timeoutMs, () => done(isFlat && port === 80 ? 'open' : 'timeout'));
      };
    }
    split(mesh, [hostOf(mesh, 1)], [hostOf(mesh, 2), hostOf(mesh, 3)]);
    runFor(mesh, 20_000);
    expect(idsOf(mesh)).toHaveLength(6);
    heal(mesh);
    runFor(mesh, 30_000);
    expect(idsOf(mesh)).toEqual(before);
  });
});
