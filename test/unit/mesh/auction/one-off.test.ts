/** A command of `shoal run` starts only once, even if its host fails. */
import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { hostState } from '../../../../protocol/membership/verdict/view.ts';
import { servicesForBackup } from '../../../../protocol/views/queries/backup.ts';
import { serviceTasks } from '../../../../protocol/views/queries/tasks.ts';
import { running } from '../../../../sim/engine/engine.ts';
import { die } from '../../../../sim/engine/hands.ts';
import { boot, cutPower, type Host } from '../../../../sim/machine/host.ts';
import {
  commandOk,
  deploy,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh, starts } from '../scenario.ts';

const Labels = { 'shoal.run': 'web', 'com.docker.stack.namespace': 'shop' };
const oneOff = (): ServiceSpec =>
  serviceSpec('web-run-1', 1, {
    Labels,
    TaskTemplate: { ContainerSpec: { Image: 'web:1' }, RestartPolicy: { Condition: 'none' } },
  });

const shown = (host: Host, all = false): string[] =>
  [...stateOf(host).services.values()].flatMap((service) =>
    serviceTasks(stateOf(host), service, all).map(({ state, exitCode }) => `${state} ${exitCode}`),
  );

/** Starts a command that takes a minute, and returns its host and another one. */
function runningMesh(): { mesh: Mesh; runs: Host; other: Host } {
  const mesh = readyMesh(3, { image: () => ({ exitMs: 60_000, exitCode: 3 }) });
  deploy(mesh, hostOf(mesh, 1), oneOff());
  runUntilTrue(mesh, 10_000, () => mesh.hosts.every((host) => shown(host).join() === 'running null'));
  const runs = mesh.hosts.find((host) => host.engine.started.length > 0)!;
  return { mesh, runs, other: mesh.hosts.find((host) => host !== runs)! };
}

it('a command does not start again anywhere when its host fails', () => {
  const { mesh, runs, other } = runningMesh();
  cutPower(runs);
  runUntilTrue(mesh, 30_000, () => hostState(stateOf(other), runs.id) === 'failed');
  runFor(mesh, 30_000);
  expect(starts(mesh)).toBe(1);
  boot(runs);
  runUntilTrue(mesh, 60_000, () => mesh.hosts.every((host) => shown(host).join() === 'failed -1'));
  runFor(mesh, 30_000);
  expect(starts(mesh)).toBe(1);
});

it('a command that its host stops when it leaves counts as lost, not as ended', () => {
  const { mesh, runs, other } = runningMesh();
  commandOk(mesh, runs, { command: 'leave' });
  die(runs.engine, running(runs.engine)[0]!.name, 143);
  runFor(mesh, 1_000);
  expect(shown(other, true).sort()).toEqual(['lost null', 'pending null']);
  expect(starts(mesh)).toBe(1);
});

it('a command runs to its end on a drained host', () => {
  const { mesh, runs, other } = runningMesh();
  commandOk(mesh, other, { command: 'setAvailability', host: runs.name, availability: 'drain' });
  runUntilTrue(mesh, 90_000, () => shown(other).join() === 'failed 3');
  expect(starts(mesh)).toBe(1);
});

it('each host tries once to pull a missing image for a command', () => {
  const mesh = readyMesh(3, { image: () => ({ missing: true }) });
  deploy(mesh, hostOf(mesh, 1), oneOff());
  runUntilTrue(mesh, 30_000, () => mesh.hosts.every((host) => shown(host).join() === 'failed -1'));
  const state = stateOf(hostOf(mesh, 1));
  const [service] = state.services.values();
  const tasks = serviceTasks(state, service!, true);
  expect(tasks.map(({ host }) => host).sort()).toEqual(['h1', 'h2', 'h3']);
  expect(tasks.every(({ message }) => message?.startsWith('image cannot be pulled'))).toBe(true);
});

it('`deploy --prune` and backups leave a command out', () => {
  const { mesh, other } = runningMesh();
  const web = serviceSpec('web', 1, { Labels: { 'com.docker.stack.namespace': 'shop' } });
  commandOk(mesh, other, { command: 'deploy', stack: 'shop', services: [web], prune: true });
  expect([...stateOf(other).services.values()].map(({ name }) => name).sort()).toEqual(['web', 'web-run-1']);
  expect(servicesForBackup(stateOf(other)).map(({ name }) => name)).toEqual(['web']);
});
