/**
 * A mesh with a site behind the simulator's router, which delays packets, refuses connections and lets in
 * only answers.
 */
import { expect, it } from 'vitest';
import { parseAddressRange } from '../../../../protocol/base/addresses/range.ts';
import { hostState } from '../../../../protocol/membership/verdict/view.ts';
import { running } from '../../../../sim/engine/engine.ts';
import { boot, cutPower, killAgent, startAgent } from '../../../../sim/machine/host.ts';
import {
  commandOk,
  heal,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  split,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh } from '../scenario.ts';

function serving(hosts: number, home: string[]): Mesh {
  const mesh = readyMesh(hosts, { range: parseAddressRange('10.208.0.0/16')!, home });
  commandOk(mesh, hostOf(mesh, 1), { command: 'deploy', stack: null, services: [serviceSpec('web', hosts)] });
  atRest(mesh, 30_000);
  return mesh;
}

const containers = ({ hosts }: Mesh): string[] =>
  hosts.flatMap(({ engine }) => running(engine).map(({ name }) => name));

it('tells a stopped agent at home from a dead host', () => {
  const mesh = serving(2, ['h2']);
  const nas = hostOf(mesh, 2);
  const verdict = () => hostState(stateOf(hostOf(mesh, 1)), nas.id);
  const before = containers(mesh);
  killAgent(nas);
  runFor(mesh, 20_000);
  expect(verdict()).toBe('agent-down');
  startAgent(nas);
  atRest(mesh, 30_000);
  expect(containers(mesh)).toEqual(before);
  cutPower(nas);
  runUntilTrue(mesh, 15_000, () => verdict() === 'failed');
  boot(nas);
  atRest(mesh, 60_000);
  expect(mesh.net.router.strays).toBe(0);
});

it('heals after a cut of the line, in which the router has got another address', () => {
  const mesh = serving(4, ['h3', 'h4']);
  split(mesh, mesh.hosts.slice(0, 2), mesh.hosts.slice(2));
  runFor(mesh, 35_000);
  expect(containers(mesh)).toHaveLength(8);
  mesh.net.router.address = '198.51.100.2';
  heal(mesh);
  atRest(mesh, 60_000);
  expect(containers(mesh)).toHaveLength(4);
  expect(mesh.net.router.strays).toBe(0);
});
