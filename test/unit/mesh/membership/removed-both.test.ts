/**
 * Removals that were made in ignorance of each other stop no container, and none is taken back (rules T7,
 * T9).
 */
import { expect, it } from 'vitest';
import { removalDisputes, removedHostsToDial } from '../../../../protocol/gossip/removed.ts';
import { hostState, knownHosts } from '../../../../protocol/membership/verdict/view.ts';
import { entriesOfOrigin } from '../../../../protocol/rows/records/table.ts';
import { agentFaults } from '../../../../protocol/views/queries/hosts.ts';
import { boot, cutPower, type Host, startAgent, stopAgent } from '../../../../sim/machine/host.ts';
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
} from '../../../../sim/mesh/mesh.ts';
import { dial } from '../../../../sim/network/connections.ts';
import { atRest, hostOf, readyMesh, runningOn } from '../scenario.ts';

function remove(mesh: Mesh, by: Host, ...gone: Host[]): void {
  for (const { id, name } of gone) {
    runUntilTrue(mesh, 30_000, () => hostState(stateOf(by), id) === 'failed');
    commandOk(mesh, by, { command: 'removeHost', host: name, force: true });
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
  expect(agentFaults(stateOf(h2)).join()).toMatch(
    /h1 has removed .*this host.*two meshes.*shoal leave --force/,
  );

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

/** Dials as the agent does once a minute. */
function seekRemoved(mesh: Mesh): void {
  for (const host of mesh.hosts.filter(({ agent }) => agent))
    for (const target of removedHostsToDial(stateOf(host))) dial(mesh.net, host, target, () => undefined);
  runFor(mesh, 10_000);
}

/** Lets each side run `web` on its own, heals, and expects that no container has stopped. */
function expectNoStop(mesh: Mesh): void {
  runFor(mesh, 20_000);
  const before = mesh.hosts.map(runningOn);
  heal(mesh);
  seekRemoved(mesh);
  expect(mesh.hosts.map(runningOn)).toEqual(before);
  expect(mesh.hosts.filter(({ isGone }) => isGone)).toEqual([]);
}

it('in a ring of three removals no container stops, and each host tells the dispute', () => {
  const mesh = readyMesh(3);
  const [h1, h2, h3] = [hostOf(mesh, 1), hostOf(mesh, 2), hostOf(mesh, 3)];
  deploy(mesh, h1, serviceSpec('web', 3));
  atRest(mesh, 5_000);
  split(mesh, [h1], [h2], [h3]);
  remove(mesh, h1, h2);
  remove(mesh, h2, h3);
  remove(mesh, h3, h1);
  expectNoStop(mesh);
  expect(removalDisputes(stateOf(h1))).toEqual([{ by: h3.id, removed: h1.id }]);
  for (const host of [h2, h3]) expect(agentFaults(stateOf(host)).join()).toContain('two meshes');
});

it('bystanders follow their own side, and the dispute ends when one side leaves', () => {
  const mesh = readyMesh(4);
  const [h1, h2, h3, h4] = [hostOf(mesh, 1), hostOf(mesh, 2), hostOf(mesh, 3), hostOf(mesh, 4)];
  deploy(mesh, h1, serviceSpec('web', 2));
  atRest(mesh, 5_000);
  split(mesh, [h1, h4], [h2, h3]);
  remove(mesh, h1, h2, h3);
  remove(mesh, h2, h1, h4);
  expectNoStop(mesh);
  expect([h4, h3].map((host) => membersAt(mesh, host).join())).toEqual(['h1,h4', 'h2,h3']);
  for (const host of mesh.hosts) expect(removalDisputes(stateOf(host))).not.toEqual([]);
  for (const host of [h2, h3]) cutPower(host);
  runFor(mesh, 151_000);
  expect(agentFaults(stateOf(h1))).toEqual([]);
});

it('a removal stays when its writer is removed in ignorance of it', () => {
  const mesh = readyMesh(4);
  const [h1, h2, h3, h4] = [hostOf(mesh, 1), hostOf(mesh, 2), hostOf(mesh, 3), hostOf(mesh, 4)];
  cutPower(h3);
  split(mesh, [h1, h4], [h2]);
  remove(mesh, h1, h3);
  cutPower(h1);
  remove(mesh, h2, h1);
  heal(mesh);
  // The row by h1 was acknowledged, and h4 has written it again.
  mesh.acknowledged.clear();
  atRest(mesh, 60_000);
  const joiner = addHost(mesh);
  atRest(mesh, 15_000);
  for (const host of [h2, h4, joiner]) expect(membersAt(mesh, host)).toEqual(['h2', 'h4', 'h5']);
  boot(h3);
  runUntilTrue(mesh, 30_000, () => h3.isGone);
});

it('a removal by a removed host changes nothing, however late it comes', () => {
  const mesh = readyMesh(3);
  const [h1, h2, h3] = [hostOf(mesh, 1), hostOf(mesh, 2), hostOf(mesh, 3)];
  split(mesh, [h1, h2], [h3]);
  remove(mesh, h1, h3);
  h3.clockOffsetMs = 30 * 24 * 3_600_000;
  runFor(mesh, 15_000);
  remove(mesh, h3, h1, h2);
  // Only the hosts' own records change, since they report the dispute.
  const rowsAt = (host: Host) =>
    mesh.hosts.map(({ id }) => {
      const entries = entriesOfOrigin(stateOf(host).table, id);
      return new Set(
        entries.map(({ row, body }) =>
          row.kind === 'host' ? { ...Object(body), disputes: undefined } : row,
        ),
      );
    });
  const rows = rowsAt(h1);
  expectNoStop(mesh);
  for (const host of [h1, h2]) expect(rowsAt(host)).toEqual(rows);
});
