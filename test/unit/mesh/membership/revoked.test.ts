/** A removed host's key is revoked: its earlier work stays, and nothing else of it counts (rules T8, T9). */

import { describe, expect, it } from 'vitest';
import { encode } from '../../../../protocol/base/wire/codec.ts';
import { applyRows } from '../../../../protocol/gossip/apply.ts';
import { isChainVoid, isRevoked } from '../../../../protocol/membership/verdict/revoked.ts';
import { hostState, knownHosts } from '../../../../protocol/membership/verdict/view.ts';
import type { Row } from '../../../../protocol/rows/records/row.ts';
import { signRow } from '../../../../protocol/rows/records/sign.ts';
import { entriesOfOrigin } from '../../../../protocol/rows/records/table.ts';
import { decodeChain } from '../../../../protocol/rows/trust/certificate.ts';
import { agentFaults } from '../../../../protocol/views/queries/hosts.ts';
import { createCrypto, MESH } from '../../../../sim/machine/crypto.ts';
import { cutPower, type Host, startAgent, stopAgent } from '../../../../sim/machine/host.ts';
import {
  addHost,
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
} from '../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh, runningOn } from '../scenario.ts';
import { removeWithoutRevocation } from '../too-old.ts';

const web = (replicas: number, Image = 'web:1', name = 'web') =>
  serviceSpec(name, replicas, { TaskTemplate: { ContainerSpec: { Image } }, EndpointSpec: { Ports: [] } });

const putOut = (mesh: Mesh, by: Host, { name }: Host): string =>
  JSON.stringify(commandOk(mesh, by, { command: 'removeHost', host: name, force: true }).result);

const servicesAt = (host: Host): string[] =>
  [...stateOf(host).services.values()]
    .map(({ name, spec, slots }) => `${name} ${spec.TaskTemplate.ContainerSpec.Image} x${slots.length}`)
    .sort();

const rowsOf = (holder: Host, { id }: Host): Row[] =>
  entriesOfOrigin(stateOf(holder).table, id).map(({ row }) => row);

const give = (to: Host, rows: Row[]): void =>
  to.agent?.loop.post({ kind: 'message', from: 'a peer', message: { type: 'rows', how: 'repair', rows } });

const digests = (hosts: Host[]): Set<string> =>
  new Set(hosts.map((host) => stateOf(host).table.digest.join()));

/** Three hosts, of which h3 has deployed `web` and runs none of it. */
function deployedByThird(): [Mesh, Host, Host, Host] {
  const mesh = readyMesh(3);
  commandOk(mesh, hostOf(mesh, 1), { command: 'setAvailability', host: 'h3', availability: 'drain' });
  deploy(mesh, hostOf(mesh, 3), web(2));
  atRest(mesh, 10_000);
  return [mesh, hostOf(mesh, 1), hostOf(mesh, 2), hostOf(mesh, 3)];
}

describe('what a removed host does later', () => {
  const LATE: Record<string, (mesh: Mesh, host: Host) => unknown> = {
    'a new service': (mesh, host) => deploy(mesh, host, web(1, 'evil:1', 'late')),
    'a change of a listed row': (mesh, host) => deploy(mesh, host, web(4, 'web:2')),
    'a tombstone': (mesh, host) => commandOk(mesh, host, { command: 'removeServices', services: ['web'] }),
  };

  it.each(Object.entries(LATE))('%s is undone on a host that had not heard yet', (_, act) => {
    const [mesh, h1, h2, h3] = deployedByThird();
    const before = runningOn(h1);
    split(mesh, [h1], [h2, h3]);
    putOut(mesh, h1, h3);
    act(mesh, h3);
    runFor(mesh, 2_000);
    expect(servicesAt(h2)).not.toEqual(['web web:1 x2']);
    heal(mesh);
    runUntilTrue(mesh, 40_000, () => h3.isGone && digests([h1, h2]).size === 1);
    expect([h1, h2].map(servicesAt)).toEqual([['web web:1 x2'], ['web web:1 x2']]);
    expect(runningOn(h1)).toEqual(expect.arrayContaining(before));
  });

  it('counts in no order, whatever its date and sequence', () => {
    const [mesh, h1, h2, h3] = deployedByThird();
    const before = [h1, h2].map(runningOn);
    const listed = rowsOf(h1, h3).filter(({ kind }) => kind === 'service');
    const sign = (row: Partial<Row>): Row => signRow(createCrypto('h3'), MESH, { ...listed[0]!, ...row });
    const forged = [
      ...listed.map((row) => sign({ ...row, id: `${row.id.slice(0, -1)}_` })),
      sign({ group: 'removed', body: encode({ writes: 1, value: true }) }),
      sign({
        kind: 'watermark',
        id: 'services',
        group: 'living',
        body: encode({ upTo: 2 ** 52, living: [] }),
      }),
      sign({ kind: 'node', id: h2.id, group: 'availability', body: encode({ value: 'drain' }) }),
      sign({ kind: 'later-kind' }),
    ];
    putOut(mesh, h1, h3);
    runUntilTrue(mesh, 5_000, () => h3.isGone);
    const joiner = addHost(mesh);
    split(mesh, [joiner], [h1, h2]);
    give(joiner, [...rowsOf(h1, h3), ...forged]);
    for (const host of [h1, h2]) give(host, forged);
    runFor(mesh, 100);
    expect(rowsOf(joiner, h3).map(({ kind }) => kind)).toContain('watermark');
    heal(mesh);
    runUntilTrue(mesh, 20_000, () => digests([h1, h2, joiner]).size === 1);
    expect(servicesAt(joiner)).toEqual(['web web:1 x2']);
    expect([h1, h2].map(runningOn)).toEqual(before);
  });
});

it('a void row stays until the listed one arrives, so that no container stops', () => {
  const [mesh, h1, h2, h3] = deployedByThird();
  split(mesh, [h1], [h2, h3]);
  deploy(mesh, h3, web(3));
  putOut(mesh, h1, h3);
  give(h2, rowsOf(h1, h1));
  runFor(mesh, 500);
  expect(servicesAt(h2)).toEqual(['web web:1 x3']);
  give(h2, rowsOf(h1, h3));
  runFor(mesh, 100);
  expect(servicesAt(h2)).toEqual(['web web:1 x2']);
});

it('of two revokers with different versions, the later version stays', () => {
  const [mesh, h1, h2, h3] = deployedByThird();
  split(mesh, [h1], [h2, h3]);
  deploy(mesh, h3, web(3));
  for (const by of [h1, h2]) putOut(mesh, by, h3);
  heal(mesh);
  runUntilTrue(mesh, 20_000, () => digests([h1, h2]).size === 1);
  expect([h1, h2].map(servicesAt)).toEqual([['web web:1 x3'], ['web web:1 x3']]);
});

it('half of the pieces drop nothing, and admit nothing new', () => {
  const [mesh, h1, h2, h3] = deployedByThird();
  const many = Array.from({ length: 1_600 }, (_, at) => `k${at}`);
  const some = rowsOf(h1, h3).find(({ kind }) => kind === 'service')!;
  const sign = (group: string): Row =>
    signRow(createCrypto('h3'), MESH, { ...some, kind: 'later-kind', group });
  for (const host of [h1, h2]) give(host, many.map(sign));
  runFor(mesh, 100);
  split(mesh, [h1], [h2], [h3]);
  putOut(mesh, h1, h3);
  const pieces = rowsOf(h1, h1).filter(({ kind }) => kind === 'revocation');
  expect(pieces).toHaveLength(2);
  for (const piece of pieces.toReversed()) {
    applyRows(stateOf(h2), h1.id, [piece, sign('late')]);
    expect(rowsOf(h2, h3).filter(({ kind }) => kind === 'later-kind')).toHaveLength(1_600);
    expect(servicesAt(h2)).toEqual(['web web:1 x2']);
  }
});

it('the hosts that it had admitted stay and may invite, and later ones are void', () => {
  const [mesh, h1, h2, h3] = deployedByThird();
  const child = addHost(mesh, h3);
  atRest(mesh, 15_000);
  split(mesh, [h2], [h1, h3, child]);
  putOut(mesh, h2, h3);
  const madeUp = addHost(mesh, h3);
  split(mesh, [h2], [h1, h3, child, madeUp]);
  runUntilTrue(mesh, 10_000, () => stateOf(madeUp).gossip.synced);
  deploy(mesh, madeUp, web(1, 'evil:1', 'late'));
  runUntilTrue(mesh, 5_000, () => servicesAt(h1).length === 2);
  heal(mesh);
  runUntilTrue(mesh, 40_000, () => isRevoked(stateOf(h1), madeUp.id));
  const grandchild = addHost(mesh, child);
  const staying = [h1, h2, child, grandchild];
  runFor(mesh, 3_000);
  runUntilTrue(mesh, 30_000, () => digests(staying).size === 1);
  for (const host of staying) {
    expect(knownHosts(stateOf(host))).toEqual(staying.map(({ id }) => id).sort());
    expect(servicesAt(host)).toEqual(['web web:1 x2']);
  }
  const isVoid = (host: Host, from: number): boolean =>
    isChainVoid(stateOf(h2), decodeChain(stateOf(host).identity.chain).slice(from));
  // Without its first certificate, a chain is that of the host's invite.
  expect([isVoid(child, 0), isVoid(child, 1), isVoid(grandchild, 1)]).toEqual([false, true, false]);
  expect(isVoid(madeUp, 0)).toBe(true);
  expect(agentFaults(stateOf(madeUp)).join()).toContain('this host was invited by h3');
});

it('removing the host that deployed everything restarts no container, also after a restart', () => {
  const [mesh, h1, h2, h3] = deployedByThird();
  const before = [h1, h2].map(runningOn);
  expect(putOut(mesh, h1, h3)).toContain('"kept":{"others":1,"of":1}');
  runUntilTrue(mesh, 1_000, () => h3.isGone);
  stopAgent(h2);
  runFor(mesh, 1_000);
  startAgent(h2);
  atRest(mesh, 15_000);
  expect([h1, h2].map(runningOn)).toEqual(before);
});

describe('of two dead hosts', () => {
  function withTwoDead(): (host: string, ...others: string[]) => [answer: string, left: number] {
    const [mesh, h1, h2, h3] = deployedByThird();
    for (const host of [h2, h3]) cutPower(host);
    runUntilTrue(mesh, 30_000, () => [h2, h3].every(({ id }) => hostState(stateOf(h1), id) === 'failed'));
    return (host, ...others) => {
      const answer = command(mesh, h1, { command: 'removeHost', host, others });
      runFor(mesh, 600);
      return [JSON.stringify(answer.result), knownHosts(stateOf(h1)).length];
    };
  }

  it('one is removed after the other without --force, and the first removal warns', () => {
    const remove = withTwoDead();
    expect(remove('h3')).toEqual([expect.stringContaining('h2 does not answer, so changes made on h3'), 2]);
    expect(remove('h2')).toEqual([expect.not.stringContaining('not answer'), 1]);
  });

  it('one command removes both, or none if a name is wrong', () => {
    const remove = withTwoDead();
    expect(remove('h3', 'h9')).toEqual([expect.stringContaining('"ok":false'), 3]);
    expect(remove('h3', 'h2', 'h3')).toEqual([expect.stringContaining('"hosts":["h3","h2"]'), 1]);
  });
});

describe('a removal by a release before 0.3', () => {
  it('becomes a revocation once no member is missing', () => {
    const mesh = readyMesh(4);
    const [h1, h2, h3, h4] = [hostOf(mesh, 1), hostOf(mesh, 2), hostOf(mesh, 3), hostOf(mesh, 4)];
    split(mesh, [h1, h2], [h3, h4]);
    deploy(mesh, h3, web(1));
    cutPower(h3);
    runFor(mesh, 10_000);
    removeWithoutRevocation(h2, h3);
    runFor(mesh, 5_000);
    expect(stateOf(h1).table.kinds.has('revocation')).toBe(false);
    heal(mesh);
    runUntilTrue(mesh, 30_000, () => stateOf(h1).table.kinds.has('revocation'));
    atRest(mesh, 30_000);
    expect([h1, h2, h4].flatMap(servicesAt)).toEqual(Array(3).fill('web web:1 x1'));
  });
});
