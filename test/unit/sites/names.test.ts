/** Names, ports and domains stay at their site (rules N25, N26, E25). h1 is rented, and h2 is at home. */

import { beforeAll, expect, it } from 'vitest';
import { onlyAddsServiceIpTasks } from '../../../agent/drivers/network/translations.ts';
import { addressInBlock } from '../../../protocol/base/addresses/range.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import {
  DOMAINS_LABEL,
  NETWORK_MODE_LABEL,
  PROXY_OPTIONS_LABEL,
} from '../../../protocol/base/formats/labels.ts';
import { serviceNamed } from '../../../protocol/model/services/find.ts';
import { explainDns } from '../../../protocol/network/dns/explain.ts';
import { applyDelta, createMeshZone } from '../../../protocol/network/dns/zone.ts';
import { listProblems } from '../../../protocol/views/problems/index.ts';
import { listHosts } from '../../../protocol/views/queries/hosts.ts';
import { cutPower } from '../../../sim/machine/host.ts';
import { type Mesh, runFor, stateOf } from '../../../sim/mesh/mesh.ts';
import { hostOf } from '../mesh/scenario.ts';
import { ask } from '../whatif/compare.ts';
import { app, deployShop, pinned, placed, stored, twoSites } from './two-sites.ts';

const OUTSIDE = '192.0.2.9';
let mesh: Mesh;

const published = (spec: ServiceSpec, port: number): ServiceSpec => ({
  ...spec,
  Labels: { [DOMAINS_LABEL]: `http://port${port}.test:80`, [PROXY_OPTIONS_LABEL]: 'sticky' },
  EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: port }] },
});

beforeAll(() => {
  mesh = twoSites(1, 1);
  const hub: ServiceSpec = {
    ...pinned(app('hub'), 'h2'),
    Labels: { [DOMAINS_LABEL]: 'http://hub.test:8123' },
  };
  hub.TaskTemplate.ContainerSpec.Labels = { [NETWORK_MODE_LABEL]: 'host' };
  const onBoth = [
    app('client', 2),
    published(app('web', 2), 8080),
    { ...app('plain', 2), EndpointSpec: { Mode: 'dnsrr' } },
    { ...stored('shard'), Mode: { Replicated: { Replicas: 2 } } },
  ].map((spec) => placed(spec, { MaxReplicas: 1 }));
  deployShop(mesh, [...onBoth, published(pinned(app('far'), 'h2'), 8081), hub]);
});

const containerOf = (index: number, name: string): string =>
  [...hostOf(mesh, index).engine.containers.values()].find(({ plan }) => plan.image === `${name}:1`)!.seen
    .address!;

function resolve(index: number, name: string, client = containerOf(index, 'client')): string[] {
  const { id, agent } = hostOf(mesh, index);
  const zone = createMeshZone('shoal.internal', id);
  const { services, hosts, flat } = agent!.process.zone;
  applyDelta(zone, { serial: 1, services: [...services], hosts, flat });
  return explainDns(zone, name, 'A', client).answers.map(({ data }) => data);
}

function kernelOf(index: number, name: string) {
  const state = stateOf(hostOf(mesh, index));
  const { id } = serviceNamed(state, `shop_${name}`)!;
  const { translations, entries, backends } = state.network;
  return {
    address: translations.get(id)!,
    port: entries?.get(id)?.entries[0],
    domain: backends.get(id)?.[0],
  };
}

it.each([1, 2])('leads the clients of h%i to the replica at their site', (index) => {
  const near = containerOf(index, 'web');
  const { address, port, domain } = kernelOf(index, 'web');
  const [number] = address.slots.find(([, container]) => container === near)!;
  expect(resolve(index, 'web')).toEqual([addressInBlock(address.block, number)]);
  expect([address.to, port?.to, domain?.to]).toEqual([[near], [near], [`${near}:80`]]);
  expect(resolve(index, 'plain')).toEqual([containerOf(index, 'plain')]);
});

it('leads to the other site if this one has no replica', () => {
  const far = containerOf(2, 'far');
  const { address, port, domain } = kernelOf(1, 'far');
  expect([address.to, port?.to, domain?.to]).toEqual([[far], [far], [`${far}:80`]]);
});

it('keeps all replicas for their own addresses, sticky sessions, shards and each other', () => {
  const { address, domain } = kernelOf(1, 'web');
  expect(address.slots).toHaveLength(2);
  expect(new Set(Object.values(domain!.slots!).flat()).size).toBe(2);
  expect(resolve(1, 'tasks.web')).toHaveLength(2);
  expect(resolve(1, 'shard')).toHaveLength(2);
  expect(resolve(1, 'web', containerOf(1, 'web'))).toHaveLength(2);
});

it('tells the kernel at once that a replica of the other site is gone', () => {
  const { address } = kernelOf(1, 'web');
  const slots = address.slots.filter(([, container]) => address.to.includes(container));
  expect(onlyAddsServiceIpTasks([address], [{ ...address, slots }])).toBe(false);
});

it('never gives the private address of a host at another site', () => {
  expect(resolve(2, 'h2.hosts.shoal.internal')).toEqual(['10.0.0.2']);
  expect(resolve(2, 'h1.hosts.shoal.internal')).toEqual(['203.0.113.1']);
  expect([resolve(1, 'h2.hosts.shoal.internal'), resolve(1, 'hub')]).toEqual([[], []]);
  expect(resolve(1, 'far.shop.shoal.internal', OUTSIDE)).toEqual(['203.0.113.1']);
  expect(kernelOf(1, 'hub').domain?.to).toEqual([`${addressInBlock(hostOf(mesh, 2).net.block!, 1)}:8123`]);
});

it('says that domains are dark without the only public host', () => {
  const lose = (host: string) => ask(hostOf(mesh, 1), { lose: [host] }).cases[0]!;
  expect(lose('h1').dark).toContainEqual(expect.objectContaining({ name: 'port8080.test', isBrief: false }));
  expect(lose('h2').notes.join()).not.toContain('public DNS');
});

it('shows the site of each host, and how it is reached', () => {
  const seenBy = (index: number) =>
    listHosts(stateOf(hostOf(mesh, index))).map(({ site = '', way = '' }) => `${site}/${way}`);
  expect([seenBy(1), seenBy(2)]).toEqual([
    ['/', 'home/tunnel'],
    ['/public', 'home/'],
  ]);
});

it('reports the domains at home once the last public host has failed', () => {
  const own = twoSites(2, 1);
  deployShop(own, [published(pinned(app('web'), 'h3'), 8080)]);
  const afterLossOf = (index: number): string[] => {
    cutPower(hostOf(own, index));
    runFor(own, 30_000);
    return listProblems(stateOf(hostOf(own, 3))).flatMap(({ kind, text }) =>
      kind === 'domain-fault' ? text : [],
    );
  };
  expect([afterLossOf(1), afterLossOf(2)]).toEqual([[], ['visitors cannot reach port8080.test']]);
});
