/** `shoal leave`: the last live host needs `force`, since the mesh ends with it. */
import { expect, it } from 'vitest';
import { listHosts } from '../../../../protocol/views/queries/hosts.ts';
import { type Host, killAgent, startAgent } from '../../../../sim/machine/host.ts';
import {
  command,
  commandOk,
  deploy,
  type Mesh,
  runFor,
  serviceSpec,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { atRest, readyMesh } from '../scenario.ts';

const refusal = (mesh: Mesh, host: Host): string | null => {
  let said: string | null = null;
  command(mesh, host, { command: 'leave' }, (result) => {
    said = result.ok ? null : result.failure.message;
  });
  runFor(mesh, 2_000);
  return said;
};

it('one of several hosts leaves without a question', () => {
  const mesh = readyMesh(2);
  expect(refusal(mesh, mesh.hosts[1]!)).toBeNull();
});

it('the last host is told what would end with it', () => {
  const mesh = readyMesh(1);
  const [last] = mesh.hosts;
  expect(refusal(mesh, last!)).toMatch(/^h1 is the last host: the mesh would be lost with it; /);
  deploy(mesh, last!, ...['a', 'b', 'c', 'd'].map((name) => serviceSpec(name, 1)));
  expect(refusal(mesh, last!)).toContain('the mesh and 4 services (a, b, c ...) would be lost with it');
  commandOk(mesh, last!, { command: 'leave', force: true });
});

it('the last live host is told which host would have to return', () => {
  const mesh = readyMesh(3);
  const [last, left, dead] = mesh.hosts;
  commandOk(mesh, left!, { command: 'leave' });
  killAgent(left!);
  killAgent(dead!);
  runFor(mesh, 15_000);
  expect(refusal(mesh, last!)).toMatch(
    /^h1 is the last host alive: the mesh would be gone until host h3 came back, /,
  );
  commandOk(mesh, last!, { command: 'leave', force: true });
});

it('a host whose agent was killed while leaving is a member again', () => {
  const mesh = readyMesh(3);
  const [first, leaving] = mesh.hosts;
  deploy(mesh, first!, serviceSpec('web', 3));
  commandOk(mesh, leaving!, { command: 'leave' });
  runFor(mesh, 1_000);
  killAgent(leaving!);
  startAgent(leaving!);
  atRest(mesh, 15_000);
  expect(listHosts(stateOf(first!)).map(({ state }) => state)).toEqual(['alive', 'alive', 'alive']);
});
