/** The mesh's level is the lowest of its members, and a refusal names the hosts to upgrade (rule K6). */
import { expect, it } from 'vitest';
import { LEVEL, levelAdvice, meshLevel, refuseBelowLevel } from '../../../protocol/membership/level.ts';
import { hostBody } from '../../../protocol/membership/view.ts';
import { listHosts } from '../../../protocol/queries/hosts.ts';
import { renew } from '../../../sim/faults/upgrade.ts';
import { cutPower, killAgent, startAgent } from '../../../sim/machine/host.ts';
import { commandOk, createMesh, type Mesh, runFor, stateOf } from '../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh } from './scenario.ts';

const first = (mesh: Mesh) => stateOf(hostOf(mesh, 1));
const refusal = (mesh: Mesh) => refuseBelowLevel(first(mesh), 'orderedReleases')?.message;

it('the level rises with the last upgrade, and falls with a downgrade', () => {
  const mesh = readyMesh(3, { older: ['h2', 'h3'] });
  expect(listHosts(first(mesh)).map(({ level }) => level)).toEqual([LEVEL, 0, 0]);
  expect(refusal(mesh)).toBe(
    'keeping the order of depends_on in updates needs level 1 on every host, and h2, h3 are below it: run `shoal host upgrade h2 h3`',
  );
  renew(hostOf(mesh, 2));
  atRest(mesh, 20_000);
  expect(meshLevel(first(mesh))).toBe(0);
  expect(levelAdvice(first(mesh))[0]).toMatch(/h3 is below it: run `shoal host upgrade h3`$/);
  const third = hostOf(mesh, 3);
  renew(third);
  atRest(mesh, 20_000);
  expect(mesh.hosts.map((host) => meshLevel(stateOf(host)))).toEqual([LEVEL, LEVEL, LEVEL]);
  expect(levelAdvice(first(mesh))).toEqual([]);
  killAgent(third);
  third.isOlder = true;
  startAgent(third);
  atRest(mesh, 20_000);
  expect(meshLevel(first(mesh))).toBe(0);
});

it('a failed host holds the level down until it is removed', () => {
  const mesh = readyMesh(3, { older: ['h3'] });
  cutPower(hostOf(mesh, 3));
  runFor(mesh, 20_000);
  expect(meshLevel(first(mesh))).toBe(0);
  expect(refusal(mesh)).toContain('start or remove h3 (failed), then run');
  commandOk(mesh, hostOf(mesh, 1), { command: 'removeHost', host: 'h3' });
  runFor(mesh, 1_000);
  expect(meshLevel(first(mesh))).toBe(LEVEL);
  expect(refusal(mesh)).toBeUndefined();
});

it('hosts of a later version do not raise the level above that of this host', () => {
  const mesh = readyMesh(2);
  Object.assign(hostBody(first(mesh), hostOf(mesh, 2).id)!, { level: LEVEL + 1 });
  expect(meshLevel(first(mesh))).toBe(LEVEL);
  expect(refusal(mesh)).toBeUndefined();
});

it('a refusal stays short in a large mesh', () => {
  const mesh = createMesh({ hosts: 10 });
  runFor(mesh, 5_000);
  for (const { id } of mesh.hosts.slice(1)) Object.assign(hostBody(first(mesh), id)!, { level: undefined });
  expect(refusal(mesh)).toMatch(/h8 and 1 more are below it: run `shoal host upgrade --all`$/);
});
