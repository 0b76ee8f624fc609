import { expect, it } from 'vitest';
import { knownHosts } from '../../../../protocol/membership/verdict/view.ts';
import { running } from '../../../../sim/engine/engine.ts';
import { cutPower, type Host } from '../../../../sim/machine/host.ts';
import {
  addHost,
  createMesh,
  deploy,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh } from '../scenario.ts';

/** Adds a host whose inviter fails before it has sent the list of members. */
function joinThroughDying(mesh: Mesh): Host {
  const inviter = hostOf(mesh, 1);
  const joiner = addHost(mesh);
  for (let ms = 0; !joiner.hasJoined && ms < 5_000; ms++) runFor(mesh, 1);
  inviter.isGone = true;
  cutPower(inviter);
  return joiner;
}

it('a new host finds the members on its network if its inviter fails at once', () => {
  const mesh = readyMesh(3);
  const joiner = joinThroughDying(mesh);
  runUntilTrue(mesh, 5_000, () => knownHosts(stateOf(joiner)).length === 4);
});

it.each([0, 100])(
  'a deploy right after five hosts have joined uses all of them (turns are %i ms late)',
  (slowMs) => {
    const mesh = createMesh({ hosts: 5 });
    const [first, ...joiners] = mesh.hosts as [Host, ...Host[]];
    for (const joiner of joiners) joiner.slowMs = slowMs;
    runUntilTrue(mesh, 10_000, () => knownHosts(stateOf(first)).length === 5);
    deploy(mesh, first, serviceSpec('web', 10));
    atRest(mesh, 20_000);
    const counts = mesh.hosts.map(({ engine }) => running(engine).length);
    expect(Math.min(...counts), counts.join(' ')).toBeGreaterThan(0);
    expect(Math.max(...counts), counts.join(' ')).toBeLessThan(4);
  },
);
