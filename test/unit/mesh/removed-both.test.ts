/** A removal by a host that was itself removed counts only if its remover knew of it (rule T7). */
import { expect, it } from 'vitest';
import { hostState, knownHosts } from '../../../protocol/membership/view.ts';
import { boot, cutPower, type Host, startAgent, stopAgent } from '../../../sim/machine/host.ts';
import {
  addHost,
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
import { dial } from '../../../sim/network/connections.ts';
import { atRest, hostOf, readyMesh, runningOn } from './scenario.ts';

function remove(mesh: Mesh, by: Host, ...gone: Host[]): void {
  for (const { id, name } of gone) {
    runUntilTrue(mesh, 30_000, () => hostState(stateOf(by), id) === 'failed');
    commandOk(mesh, by, { command: 'removeHost', host: name });
  }
}

const membersAt = (mesh: Mesh, host: Host): string[] =>
  mesh.hosts.filter(({ id }) => knownHosts(stateOf(host)).includes(id)).map(({ name }) => name);

it('two sides that have removed each other meet, and no container stops', () => {
  const mesh = readyMesh(3);
  const [h1, h2, h3] = [hostOf(mesh, 1), hostOf(mesh, 2), hostOf(mesh, 3)];
  deploy(mesh, h1, serviceSpec('web', 3));
  atRest(mesh, 5_000);
  split(mesh, [h1], [h2, h3]);
  remove(mesh, h1, h2, h3);
  remove(mesh, h2, h1);
  runFor(mesh, 20_000);
  const before = [h1, h2, h3].map(runningOn);
  expect(before.flat()).toHaveLength(6);
  heal(mesh);
  const newcomer = addHost(mesh);
  runFor(mesh, 3_000);
  for (const other of [h2, h3]) for (const one of [h1, newcomer]) dial(mesh.net, one, other, () => undefined);
  runFor(mesh, 10_000);
  expect([h1, h2, h3].map(runningOn)).toEqual(before);
  expect(h2.agent?.process.logs.map(({ data }) => data?.['kind'])).toContain('removal-ignored');

  stopAgent(h3);
  runFor(mesh, 2_000);
  startAgent(h3);
  runFor(mesh, 8_000);
  expect([h1, h2, h3].map(runningOn)).toEqual(before);
  expect(membersAt(mesh, h1)).toEqual(['h1', 'h4']);
  expect(membersAt(mesh, h3)).toEqual(expect.arrayContaining(['h2', 'h3']));
  expect(membersAt(mesh, h3)).not.toContain('h1');
});

it('a removal stays when its writer is removed later', () => {
  const mesh = readyMesh(3);
  const [h1, h2, h3] = [hostOf(mesh, 1), hostOf(mesh, 2), hostOf(mesh, 3)];
  cutPower(h3);
  remove(mesh, h1, h3);
  runFor(mesh, 2_000);
  cutPower(h1);
  remove(mesh, h2, h1);
  const joiner = addHost(mesh);
  atRest(mesh, 15_000);
  expect(membersAt(mesh, joiner)).toEqual(['h2', 'h4']);
  boot(h3);
  runUntilTrue(mesh, 30_000, () => h3.isGone);
});

it('hosts agree when a removed host had removed one that knew better', () => {
  const mesh = readyMesh(4);
  const [h1, h2, h3, h4] = [hostOf(mesh, 1), hostOf(mesh, 2), hostOf(mesh, 3), hostOf(mesh, 4)];
  split(mesh, [h1, h4], [h2, h3]);
  remove(mesh, h1, h3);
  remove(mesh, h2, h1);
  runFor(mesh, 5_000);
  heal(mesh);
  runUntilTrue(mesh, 30_000, () => h1.isGone);
  // The removal of h3 was acknowledged, and is void now.
  mesh.acknowledged.clear();
  atRest(mesh, 60_000);
  for (const host of [h2, h3, h4]) expect(membersAt(mesh, host)).toEqual(['h2', 'h3', 'h4']);
});
