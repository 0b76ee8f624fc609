/**
 * Added replicas that wait for memory hold up neither updates nor the shrinking of their service (rule U21).
 */

import { describe, expect, it } from 'vitest';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import { boot, cutPower, type Host } from '../../../../sim/machine/host.ts';
import { commandOk, type Mesh, runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { MINUTE, REPLICA_BYTES, SHORT_WAITS, visitedMesh, web } from '../autoscaled.ts';
import { deployAndWait } from '../deploy-and-wait.ts';
import { imagesOf, infoOf } from '../releases.ts';
import { shutDown } from '../shutdown.ts';

type Order = 'start-first' | 'stop-first';

/** `web` has grown to six replicas on two hosts, and the first host has memory for about four. */
function crowded(Order: Order) {
  const visited = visitedMesh(2, { tunables: SHORT_WAITS });
  const { mesh, others, visit } = visited;
  const [small, other] = mesh.hosts as [Host, Host];
  const release = (image: string) => visited.deploy({ ...web(2, 'max=6', image), UpdateConfig: { Order } });
  release('web:1');
  visit(4);
  runFor(mesh, 8 * MINUTE);
  expect(imagesOf(mesh, 'web')).toHaveLength(6);
  const share = (4 * REPLICA_BYTES) / small.engine.info.memoryBytes;
  others.set(small, { memoryMille: Math.floor(940 - 1000 * share) });
  runFor(mesh, 10_000);
  return { ...visited, small, other, release };
}

const LOSSES = {
  drained: (mesh, small, { name }) =>
    commandOk(mesh, small, { command: 'setAvailability', host: name, availability: 'drain' }),
  removed(mesh, small, other) {
    cutPower(other);
    runFor(mesh, 2 * MINUTE);
    commandOk(mesh, small, { command: 'removeHost', host: other.name, force: true });
  },
} satisfies Record<string, (mesh: Mesh, small: Host, other: Host) => unknown>;

describe.each(['start-first', 'stop-first'] as const)('with %s', (order) => {
  it.each(Object.entries(LOSSES))(
    'an update ends, and the service shrinks, after a host was %s',
    (_, lose) => {
      const { mesh, small, other, release, visit } = crowded(order);
      lose(mesh, small, other);
      runFor(mesh, 3 * MINUTE);
      expect(imagesOf(mesh, 'web').length).toBeLessThan(6);
      release('web:2');
      runFor(mesh, 5 * MINUTE);
      expect([...new Set(imagesOf(mesh, 'web'))]).toEqual(['web:2']);
      visit(0);
      runFor(mesh, 15 * MINUTE);
      expect(infoOf(mesh, 'web')).toMatchObject({ running: 2, desired: 2, update: null });
      expect(listProblems(stateOf(small))).toEqual([]);
    },
  );

  it.each([
    ['web:1', true],
    ['web:2', true],
    ['web:fail-2', false],
  ])('a deploy of %s is judged by the replicas that have a host', (image, isGood) => {
    const { mesh, small, other } = crowded(order);
    LOSSES.drained(mesh, small, other);
    runFor(mesh, 3 * MINUTE);
    const waited = deployAndWait(mesh, [{ ...web(2, 'max=6', image), UpdateConfig: { Order: order } }]);
    expect(imagesOf(mesh, 'web').length).toBeLessThan(6);
    expect(waited.isGood, waited.text).toBe(isGood);
    if (isGood) expect([...new Set(imagesOf(mesh, 'web'))]).toEqual([image]);
  });
});

it.each([0, 1])('all replicas run again after a reboot of host %i', (at) => {
  const { mesh } = crowded('start-first');
  shutDown(mesh, mesh.hosts[at]!);
  runFor(mesh, MINUTE);
  boot(mesh.hosts[at]!);
  runFor(mesh, 3 * MINUTE);
  expect(imagesOf(mesh, 'web')).toHaveLength(6);
});
