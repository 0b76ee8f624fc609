import { expect, it } from 'vitest';
import { wipe } from '../../../../sim/machine/disk.ts';
import { boot, cutPower, killAgent, startAgent, stopAgent } from '../../../../sim/machine/host.ts';
import {
  commandOk,
  deploy,
  heal,
  runFor,
  runUntilTrue,
  serviceSpec,
  split,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, idsOf, readyMesh } from '../scenario.ts';

const SINCE_1970_MS = 1_772_323_200_000;
const HOUR_MS = 3_600_000;

it('a host whose clock stands at 1970 follows commands of neighbours that agree on the time (rule R13)', () => {
  const mesh = readyMesh(3);
  const late = hostOf(mesh, 3);
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 3));
  atRest(mesh, 5_000);
  late.clockOffsetMs = -SINCE_1970_MS;
  runFor(mesh, 3_000);
  commandOk(mesh, hostOf(mesh, 1), { command: 'removeServices', services: ['web'] });
  runFor(mesh, 2_000);
  expect(stateOf(late).services.size).toBe(0);
  expect(stateOf(late).table.aside.size).toBe(0);
});

it('a host that boots with its clock at 1970 does not stop commands of its only neighbour, and follows them', () => {
  const mesh = readyMesh(2);
  const [sound, late] = [hostOf(mesh, 1), hostOf(mesh, 2)];
  deploy(mesh, sound, serviceSpec('web', 2));
  atRest(mesh, 5_000);
  cutPower(late);
  late.clockOffsetMs = -SINCE_1970_MS;
  runFor(mesh, 90_000);
  boot(late);
  runFor(mesh, 10_000);
  commandOk(mesh, sound, { command: 'removeServices', services: ['web'] });
  runFor(mesh, 2_000);
  expect(stateOf(late).services.size).toBe(0);
});

it('a host that corrects its late clock still refuses rows that are stamped ahead (rule R13)', () => {
  const mesh = readyMesh(3);
  const [early, sound, late] = [1, 2, 3].map((index) => hostOf(mesh, index));
  late!.clockOffsetMs = -24 * HOUR_MS;
  split(mesh, [early!], [sound!, late!]);
  runFor(mesh, 15_000);
  early!.clockOffsetMs = HOUR_MS;
  runFor(mesh, 1_000);
  deploy(mesh, early!, serviceSpec('early', 1));
  heal(mesh);
  runFor(mesh, 20_000);
  expect(stateOf(late!).table.aside.size).toBeGreaterThan(0);
  late!.clockOffsetMs = 0;
  runFor(mesh, 3_000);
  expect(stateOf(late!).services.size).toBe(0);
});

it('a host with a lost store and a late clock stops no container because of incomplete news (rule R13)', () => {
  const mesh = readyMesh(4, { seed: 3 });
  const [sound, late] = [hostOf(mesh, 1), hostOf(mesh, 2)];
  deploy(mesh, sound, serviceSpec('web', 4));
  runFor(mesh, 150_000);
  deploy(mesh, sound, serviceSpec('web', 4, { TaskTemplate: { ContainerSpec: { Image: 'web:2' } } }));
  runFor(mesh, 50_000);
  const before = idsOf(mesh);
  late.clockOffsetMs = -130_000;
  killAgent(late);
  wipe(late.disk);
  startAgent(late);
  runFor(mesh, 500);
  // Rows are held aside until the host knows the right time.
  expect(stateOf(late).gossip.counters.aside).toBeGreaterThan(0);
  runFor(mesh, 10_000);
  expect(idsOf(mesh)).toEqual(before);
});

it('a host with a lost store waits for the list of services before it takes part, whatever its clock shows', () => {
  const mesh = readyMesh(4);
  const late = hostOf(mesh, 2);
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 4));
  atRest(mesh, 5_000);
  killAgent(late);
  wipe(late.disk);
  late.clockOffsetMs = -SINCE_1970_MS;
  split(
    mesh,
    [late],
    mesh.hosts.filter((host) => host !== late),
  );
  startAgent(late);
  runFor(mesh, 500);
  heal(mesh);
  runUntilTrue(mesh, 10_000, () => stateOf(late).local.isReady);
  expect(stateOf(late).services.size).toBe(1);
});

it('an agent that was stopped with its clock ahead takes commands again when the clock is right (rule R13)', () => {
  const mesh = readyMesh(3);
  const early = hostOf(mesh, 2);
  early.clockOffsetMs = HOUR_MS;
  runFor(mesh, 1_000);
  stopAgent(early);
  runUntilTrue(mesh, 2_000, () => early.agent === null);
  early.clockOffsetMs = 0;
  startAgent(early);
  runFor(mesh, 3_000);
  deploy(mesh, early, serviceSpec('web', 1));
});
