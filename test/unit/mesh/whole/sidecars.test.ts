/** A deploy that changes a service and the sidecar in its network keeps the two together (rule C71). */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { sidecarConfirmation } from '../../../../protocol/control/guards/start-order.ts';
import { running } from '../../../../sim/engine/engine.ts';
import { type Mesh, stateOf } from '../../../../sim/mesh/mesh.ts';
import { releaseMesh } from '../releases.ts';
import {
  begin,
  deployChecking,
  deployFile,
  namesIn,
  needs,
  order,
  service,
  servicesIn,
  start,
  YES,
} from './stack.ts';

function file(tag: number, ofVpn: string[], ofClient: string[]): ServiceSpec[] {
  const [vpn, client] = [service(`vpn:${tag}`), service(`client:${tag}`, undefined, needs('vpn'))];
  client.TaskTemplate.ContainerSpec.Labels = { 'shoal.joins': 'network=s_vpn' };
  const needing = (paths: string[]) =>
    paths.map((Source) => ({ Type: 'bind', Source, Target: Source, ReadOnly: true }) as const);
  vpn.TaskTemplate.ContainerSpec.Mounts = needing(ofVpn);
  client.TaskTemplate.ContainerSpec.Mounts = needing(ofClient);
  return [vpn, client];
}

/** The first release runs on h1, which alone has `/first`. */
function started(paths: Record<string, string[]>): Mesh {
  const mesh = releaseMesh(4);
  for (const { engine, name } of mesh.hosts)
    for (const [path, hosts] of Object.entries({ '/first': ['h1'], ...paths }))
      if (!hosts.includes(name)) engine.lacks.add(`path:${path}`);
  expect(deployFile(mesh, file(1, ['/first'], []))).toBe(true);
  return mesh;
}

const images = ({ hosts }: Mesh): string[][] =>
  hosts.map(({ engine }) =>
    running(engine)
      .map(({ name }) => engine.containers.get(name)!.plan.image)
      .sort(),
  );

it.each(['h2', 'h3', 'h4'])('takes %s if no other host suits the new release of both', (host) => {
  const mesh = started({ '/tun': ['h2', 'h3', 'h4'], '/licence': [host] });
  expect(deployChecking(mesh, file(2, ['/tun'], ['/licence']), () => {})).toBe(true);
  expect(images(mesh)).toEqual(mesh.hosts.map(({ name }) => (name === host ? ['client:2', 'vpn:2'] : [])));
});

it('leaves both where they serve if no host suits the new release of both', () => {
  const mesh = started({ '/tun': ['h2'], '/licence': ['h3'] });
  const isUntouched = (): void => expect(images(mesh)).toEqual([['client:1', 'vpn:1'], [], [], []]);
  expect(deployChecking(mesh, file(2, ['/tun'], ['/licence']), isUntouched)).toBe(false);
});

const removal = (...services: string[]) => ({ command: 'removeServices' as const, services });

it('asks before the removal of a service that a sidecar needs', () => {
  const mesh = start(...file(1, [], []));
  const asked = /s_client uses the network of s_vpn.*--yes/;
  expect(() => order(mesh, removal('s_vpn'))).toThrow(asked);
  const only = { named: ['s_tunnel'], alsoInFile: ['s_client'] };
  expect(() => begin(mesh, [service('tunnel:1')], only)).toThrow(asked);
  order(mesh, { ...removal('s_vpn'), ...YES });
  expect(namesIn(mesh)).toEqual(['s_client']);
});

it.each<[string, (mesh: Mesh) => unknown]>([
  ['both are removed', (mesh) => order(mesh, removal('s_vpn', 's_client'))],
  ['the sidecar is removed', (mesh) => order(mesh, removal('s_client'))],
  [
    "Docker's client removes one after the other",
    (mesh) => {
      const vpn = servicesIn(mesh).find(({ name }) => name === 's_vpn')!;
      order(mesh, { ...removal('s_vpn'), confirm: sidecarConfirmation(stateOf(mesh.hosts[0]!), vpn) });
    },
  ],
  ['the file parts them', (mesh) => begin(mesh, [service('client:2')])],
  [
    'the sidecar is stopped',
    (mesh) => [order(mesh, { command: 'stop', names: ['s_client'] }), order(mesh, removal('s_vpn'))],
  ],
])('asks nothing if %s', (_, change) => {
  const mesh = start(...file(1, [], []));
  expect(() => change(mesh)).not.toThrow();
});
