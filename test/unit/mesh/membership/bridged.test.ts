import { expect, it } from 'vitest';
import { currentObservers } from '../../../../protocol/membership/verdict/observers.ts';
import { hostState } from '../../../../protocol/membership/verdict/view.ts';
import { killAgent, startAgent } from '../../../../sim/machine/host.ts';
import { heal, runFor, runUntilTrue, stateOf } from '../../../../sim/mesh/mesh.ts';
import { cutBothWays } from '../../../../sim/network/paths.ts';
import { hostOf, readyMesh } from '../scenario.ts';

it('a host refutes accusations more and more rarely while only a host that does not observe it can reach it', () => {
  const mesh = readyMesh(8);
  const far = hostOf(mesh, 1);
  const watchers = currentObservers(stateOf(far), far.id);
  const bridge = mesh.hosts.find((host) => host !== far && !watchers.includes(host.id));
  for (const host of mesh.hosts)
    if (host !== far && host !== bridge) cutBothWays(mesh.net.paths, far.id, host.id);
  const { incarnation } = stateOf(far).membership;
  runFor(mesh, 300_000);
  expect(stateOf(far).membership.incarnation - incarnation).toBeLessThan(25);
  heal(mesh);
  runUntilTrue(mesh, 20_000, () =>
    mesh.hosts.every((host) => host === far || hostState(stateOf(host), far.id) === 'alive'),
  );
});

it('a restarted agent counts a host as alive that only others can reach', () => {
  const mesh = readyMesh(4);
  const [restarted, other] = [hostOf(mesh, 1), hostOf(mesh, 2)];
  cutBothWays(mesh.net.paths, restarted.id, other.id);
  runFor(mesh, 20_000);
  killAgent(restarted);
  startAgent(restarted);
  runFor(mesh, 20_000);
  expect(hostState(stateOf(restarted), other.id)).toMatch(/alive|suspect/);
});
