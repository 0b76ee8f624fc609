/** Collecting removed services: stored state grows with what exists, not with time. */
import { expect, it } from 'vitest';
import { running } from '../../../../sim/engine/engine.ts';
import { type Host, killAgent, startAgent } from '../../../../sim/machine/host.ts';
import {
  commandOk,
  deploy,
  heal,
  type Mesh,
  runFor,
  serviceSpec,
  split,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh } from '../scenario.ts';

/** makes the mesh collect tombstones within seconds instead of minutes */
const tunables = { collectEveryMs: 4_000, maxClockSkewMs: 5_000 };

const bytesHeld = (host: Host): number =>
  [...stateOf(host).table.rows.values()].reduce((sum, row) => sum + row.body.length + 200, 0);

function withServices(mesh: Mesh): Mesh {
  for (const name of ['web', 'db', 'api']) deploy(mesh, hostOf(mesh, 1), serviceSpec(name, 2));
  atRest(mesh, 20_000);
  return mesh;
}

it('the state is at most twice that of a new mesh after many deploys and removals', () => {
  const fresh = withServices(readyMesh(3, { tunables }));
  const used = withServices(readyMesh(3, { tunables }));
  for (let round = 0; round < 100; round++) {
    const host = hostOf(used, 1 + (round % 3));
    deploy(used, host, serviceSpec(`job${round}`, 0));
    commandOk(used, host, { command: 'removeServices', services: [`job${round}`] });
  }
  const before = bytesHeld(hostOf(used, 2));
  runFor(used, 25_000);
  const [after, atFirst] = [bytesHeld(hostOf(used, 2)), bytesHeld(hostOf(fresh, 2))];
  expect(before).toBeGreaterThan(2 * atFirst);
  expect(after).toBeLessThan(2 * atFirst);
  expect(stateOf(hostOf(used, 2)).table.serviceChangedAt.size).toBe(3);
  expect([...stateOf(hostOf(used, 3)).services.values()].map(({ name }) => name).sort()).toEqual([
    'api',
    'db',
    'web',
  ]);
});

it.each([
  ['a repaired store that lacks a living service and its host', false],
  ['an empty store', true],
])('%s removes no service while its host reaches no other (rule W3)', (_what, isEmpty) => {
  const mesh = readyMesh(2, { tunables });
  const [repaired, other] = [hostOf(mesh, 1), hostOf(mesh, 2)];
  deploy(mesh, other, serviceSpec('old', 1), serviceSpec('web', 1));
  atRest(mesh, 20_000);
  runFor(mesh, 2 * tunables.maxClockSkewMs);
  commandOk(mesh, repaired, { command: 'removeServices', services: ['old'] });
  killAgent(repaired);
  split(mesh, [repaired], [other]);
  const web = [...stateOf(other).services.values()].find(({ name }) => name === 'web')!;
  for (const [key, { id }] of repaired.disk.rows)
    if (isEmpty || id === web.id || id === other.id) repaired.disk.rows.delete(key);
  startAgent(repaired);
  runFor(mesh, 2 * tunables.collectEveryMs);
  if (isEmpty) {
    deploy(mesh, repaired, serviceSpec('new', 1));
    commandOk(mesh, repaired, { command: 'removeServices', services: ['new'] });
    runFor(mesh, 2 * tunables.maxClockSkewMs + 2 * tunables.collectEveryMs);
  }
  heal(mesh);
  atRest(mesh, 20_000);
  expect([...stateOf(repaired).services.keys()]).toEqual([web.id]);
});

it('released claims are forgotten without touching running containers', () => {
  const mesh = readyMesh(3, { tunables: { ...tunables, collectEveryMs: 16_000, releasesKept: 4 } });
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 30));
  atRest(mesh, 20_000);
  commandOk(mesh, hostOf(mesh, 1), { command: 'scale', service: 'web', replicas: 3 });
  atRest(mesh, 20_000);
  const before = mesh.hosts.flatMap(({ engine }) => running(engine).map(({ id }) => id));
  const claims = (): number => stateOf(hostOf(mesh, 2)).table.kinds.get('claim')?.size ?? 0;
  expect(claims()).toBe(30);
  runFor(mesh, 30_000);
  atRest(mesh, 5_000);
  expect(claims()).toBe(3);
  expect(mesh.hosts.flatMap(({ engine }) => running(engine).map(({ id }) => id))).toEqual(before);
});
