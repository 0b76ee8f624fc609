/** Domains in whole meshes: which service has a name, and where proxies send its requests. */
import { describe, expect, it } from 'vitest';
import { parseAddressRange } from '../../../protocol/base/addresses/range.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { type DomainRoute, readDomainRoutes } from '../../../protocol/base/formats/route.ts';
import type { Command } from '../../../protocol/base/input.ts';
import { proxyPlan } from '../../../protocol/network/domains/proxy.ts';
import { listDomains } from '../../../protocol/views/queries/domains.ts';
import {
  command,
  commandOk,
  deploy,
  heal,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  split,
  stateOf,
} from '../../../sim/mesh/mesh.ts';
import { atRest, hostOf, idsOf, readyMesh } from '../mesh/scenario.ts';

const FLAT = { range: parseAddressRange('10.208.0.0/12')! };
const named = (service: string, label: string, more: Partial<ServiceSpec> = {}): ServiceSpec =>
  serviceSpec(service, 2, { Labels: { 'shoal.host': label }, ...more });
const deploying = (...services: ServiceSpec[]): Command => ({ command: 'deploy', stack: null, services });
const exposing = (service: string, text: string): Command => ({
  command: 'expose',
  service,
  routes: readDomainRoutes(text) as DomainRoute[],
});
const unexposing = (text: string): Command => ({
  command: 'unexpose',
  routes: readDomainRoutes(text) as DomainRoute[],
});

const routesOn = (mesh: Mesh, index: number): string[] =>
  listDomains(stateOf(hostOf(mesh, index))).flatMap(({ name, routes }) =>
    routes.map(({ path, service, port }) => `${name}${path} ${service}:${port}`),
  );

describe('a domain', () => {
  it('of `shoal expose` replaces no container, outlasts a deploy, and ends with its redirects', () => {
    const mesh = readyMesh(2);
    const first = hostOf(mesh, 1);
    deploy(mesh, first, serviceSpec('web', 2));
    atRest(mesh, 10_000);
    const before = idsOf(mesh);
    commandOk(mesh, first, exposing('web', 'a.test, www.a.test -> a.test, b.test:81/x'));
    expect(deploy(mesh, first, serviceSpec('web', 2)).result).toMatchObject({
      data: [{ result: 'unchanged' }],
    });
    atRest(mesh, 10_000);
    expect(routesOn(mesh, 2)).toHaveLength(3);
    expect(idsOf(mesh)).toEqual(before);
    commandOk(mesh, first, unexposing('a.test'));
    expect(routesOn(mesh, 1)).toEqual(['b.test/x web:81']);
  });

  it.each<[string, Command]>([
    ['a.test belongs to service web', deploying(named('other', 'A.test'))],
    ['web has a.test with HTTPS', deploying(named('other', 'http://a.test/x'))],
    ['b.test is given twice', deploying(named('other', 'b.test:1, b.test:2'))],
    ["label shoal.host: 'b_c'", deploying(named('other', 'b_c'))],
    [
      'port 80 is needed for domains',
      deploying(named('other', '', { EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 80 }] } })),
    ],
    ['change it in the compose file', exposing('web', 'a.test:81')],
    ['is set in the label shoal.host of web', unexposing('a.test')],
    ['no such domain: b.test', unexposing('b.test')],
  ])('is refused with: %s', (words, wanted) => {
    const mesh = readyMesh(1, FLAT);
    deploy(mesh, hostOf(mesh, 1), named('web', 'a.test'));
    const answer = command(mesh, hostOf(mesh, 1), wanted);
    runUntilTrue(mesh, 2_000, () => answer.result !== null);
    expect(answer.result).toMatchObject({ failure: { message: expect.stringContaining(words) } });
    expect(routesOn(mesh, 1)).toEqual(['a.test web:80']);
  });

  it('stays with the older service if both sides of a partition took it (rule E4)', () => {
    const mesh = readyMesh(2);
    split(mesh, [hostOf(mesh, 1)], [hostOf(mesh, 2)]);
    deploy(mesh, hostOf(mesh, 2), named('old', 'a.test'));
    runFor(mesh, 20_000);
    deploy(mesh, hostOf(mesh, 1), named('new', 'a.test'));
    heal(mesh);
    atRest(mesh, 60_000);
    for (const index of [1, 2]) expect(routesOn(mesh, index)).toEqual(['a.test old:80']);
    expect(listDomains(stateOf(hostOf(mesh, 1)))[0]?.faults.join()).toContain('new gets no requests');
  });

  it('changes only the kernel when tasks come and go, and not the proxy (rule E5)', () => {
    const mesh = readyMesh(3, FLAT);
    const first = hostOf(mesh, 1);
    deploy(mesh, first, named('web', 'a.test'));
    const before = proxyPlan(stateOf(first));
    for (const replicas of [5, 0, 1]) {
      commandOk(mesh, first, { command: 'scale', service: 'web', replicas });
      atRest(mesh, 20_000);
      expect(first.agent?.process.ports.backends?.[0]?.to).toHaveLength(replicas);
      expect(proxyPlan(stateOf(first))).toEqual(before);
    }
  });

  it('leads to the published ports of other hosts without the overlay network', () => {
    const mesh = readyMesh(2);
    const Ports = [{ TargetPort: 3000, PublishedPort: 8080 }];
    deploy(mesh, hostOf(mesh, 1), named('web', 'a.test', { EndpointSpec: { Ports } }));
    atRest(mesh, 10_000);
    const other = `${stateOf(hostOf(mesh, 2)).facts.address}:8080`;
    expect(proxyPlan(stateOf(hostOf(mesh, 1)))?.sites[0]?.routes[0]?.to).toEqual({
      endpoints: expect.arrayContaining([other, expect.stringMatching(/:3000$/)]),
    });
  });
});
