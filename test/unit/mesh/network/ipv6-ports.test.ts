/**
 * A deploy says that ports on every host answer no IPv6 clients, and a port at [::] is closed to other hosts.
 */
import { expect, it } from 'vitest';
import { parseAddressRange } from '../../../../protocol/base/addresses/range.ts';
import type { PortConfig } from '../../../../protocol/base/contract/spec.ts';
import { serviceTasks } from '../../../../protocol/views/queries/tasks.ts';
import { deploy, runFor, serviceSpec, stateOf } from '../../../../sim/mesh/mesh.ts';
import { ofKind, told } from '../findings.ts';
import { atRest, hostOf, readyMesh } from '../scenario.ts';

const PORT: PortConfig = { TargetPort: 80, PublishedPort: 8080 };

it('a deploy names the hosts with IPv6, for as long as they have it', () => {
  const mesh = readyMesh(2, { range: parseAddressRange('10.208.0.0/12')! });
  const report = (more: { hasIpv6?: true }): void => {
    // Each new plan makes the simulated host report again, without IPv6.
    atRest(mesh, 30_000);
    const host = hostOf(mesh, 2);
    const { hasIpv6: _before, ...up } = stateOf(host).network.up!;
    host.agent!.loop.post({ kind: 'network', up: { ...up, ...more }, failure: null });
    runFor(mesh, 2_000);
  };
  const answerTo = (port: PortConfig): string =>
    told(deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 1, { EndpointSpec: { Ports: [port] } })).result);
  expect(answerTo(PORT)).not.toContain('IPv6');
  report({ hasIpv6: true });
  expect(answerTo(PORT)).toMatch(ofKind('ipv4-only', 'web', hostOf(mesh, 2).name, '8080/tcp'));
  expect(answerTo({ ...PORT, PublishMode: 'host' })).not.toContain('IPv6');
  report({});
  expect(answerTo(PORT)).not.toContain('IPv6');
});

it.each([
  ['[::]:8080:80/tcp', '[::]:8080->80/tcp'],
  ['0.0.0.0:8080:80/tcp,[::]:8080:80/tcp', '8080->80/tcp'],
])('ps shows a port at %s as %s', (addresses, shown) => {
  const mesh = readyMesh(1);
  const spec = serviceSpec('web', 1, {
    TaskTemplate: { ContainerSpec: { Image: 'web:1', Labels: { 'shoal.port-addresses': addresses } } },
    EndpointSpec: { Ports: [{ ...PORT, PublishMode: 'host' }] },
  });
  deploy(mesh, hostOf(mesh, 1), spec);
  atRest(mesh, 10_000);
  const state = stateOf(hostOf(mesh, 1));
  expect(serviceTasks(state, [...state.services.values()][0]!)).toMatchObject([{ ports: [shown] }]);
});
