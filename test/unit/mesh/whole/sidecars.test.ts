/** A deploy that changes a service and the sidecar in its network keeps the two together (rule C71). */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { running } from '../../../../sim/engine/engine.ts';
import type { Mesh } from '../../../../sim/mesh/mesh.ts';
import { releaseMesh } from '../releases.ts';
import { deployChecking, deployFile, needs, service } from './stack.ts';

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
