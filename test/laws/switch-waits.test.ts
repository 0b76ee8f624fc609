/** A switch of volumes that no host can take is given up, and never completes by itself (rules C75, D20). */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { overallStatus } from '../../protocol/views/overview/status.ts';
import { die, running } from '../../sim/engine/engine.ts';
import { boot, cutPower, type Host } from '../../sim/machine/host.ts';
import { type Mesh, runFor, stateOf } from '../../sim/mesh/mesh.ts';
import { releaseMesh } from '../unit/mesh/releases.ts';
import {
  begin,
  containersOf,
  deployFile,
  order,
  RETURNS,
  reboot,
  service,
} from '../unit/mesh/whole/stack.ts';
import {
  CONFIRMED,
  db,
  deploy,
  fill,
  homeOf,
  image,
  mostOfMemory,
  mountedIn,
  POLICIES,
  said,
} from './switches.ts';

interface Obstacle {
  /** how `shoal status` explains the failure */
  reason: RegExp;
  /** what the new version asks of its host */
  demands?: (mesh: Mesh, host: Host) => Partial<ServiceSpec['TaskTemplate']>;
  begin: (mesh: Mesh, host: Host) => unknown;
  end: (mesh: Mesh, host: Host) => unknown;
}

const OBSTACLES: Record<string, Obstacle> = {
  'is down': {
    reason: /its data is on h\d/,
    begin: (_, host) => cutPower(host),
    end: (_, host) => boot(host),
  },
  'is drained': {
    reason: /h\d: drained/,
    begin: (mesh, { id }) => order(mesh, { command: 'setAvailability', host: id, availability: 'drain' }),
    end: (mesh, { id }) => order(mesh, { command: 'setAvailability', host: id, availability: 'active' }),
  },
  'is full': {
    reason: /h\d: [^)]*memory/,
    demands: mostOfMemory,
    begin: fill,
    end: (mesh) => order(mesh, { command: 'deploy', stack: 'f', prune: true, services: [service('x:good')] }),
  },
};

/** The service runs on `old`. Another host has the copy `new`, and cannot take the version that mounts it. */
function beforeSwitch(name: string, more: Partial<ServiceSpec> = {}) {
  const obstacle = OBSTACLES[name]!;
  const mesh = releaseMesh(3, { image });
  deploy(mesh, [db('good', 'old', more)]);
  const host = mesh.hosts.findLast((one) => one !== homeOf(mesh, 'old'))!;
  host.engine.volumes.set('new', 0);
  said(mesh, { command: 'useVolume', volume: 'new', host: host.id, isThere: true });
  const next = db('2', 'new', more);
  Object.assign(next.TaskTemplate, obstacle.demands?.(mesh, host));
  obstacle.begin(mesh, host);
  runFor(mesh, 30_000);
  return { mesh, next, host, endObstacle: () => obstacle.end(mesh, host) };
}

const CASES = Object.keys(OBSTACLES).flatMap((name) =>
  Object.entries(POLICIES).map(([policy, more]) => [name, policy, more] as const),
);

it.each(CASES)('the old volume stays in use if the new host %s, and the update %s', (name, _, more) => {
  const { mesh, next, endObstacle } = beforeSwitch(name, more);
  expect(deployFile(mesh, [next], CONFIRMED)).toBe(false);
  runFor(mesh, 60_000);
  expect(mountedIn(mesh)).toEqual(['old']);
  const status = JSON.stringify(overallStatus(stateOf(mesh.hosts[0]!)));
  expect(status).toContain(more === POLICIES.pauses ? 'still in old' : 'has rolled it back');
  expect(status).toMatch(OBSTACLES[name]!.reason);
  endObstacle();
  runFor(mesh, 120_000);
  expect(mountedIn(mesh)).toEqual(['old']);
  reboot(mesh);
  expect(mountedIn(mesh)).toEqual(['old']);
  next.TaskTemplate.ContainerSpec.Image = 'db:3';
  expect(deploy(mesh, [next])).toContain('`shoal stop s_db`');
  said(mesh, { command: 'stop', names: ['s_db'] });
  deploy(mesh, [next]);
  expect(mountedIn(mesh)).toEqual(['new']);
});

it.each(Object.keys(OBSTACLES))('a switch goes on if its host %s only for a moment', (name) => {
  const { mesh, next, endObstacle } = beforeSwitch(name);
  begin(mesh, [next], CONFIRMED);
  runFor(mesh, 5_000);
  endObstacle();
  runFor(mesh, 120_000);
  expect(mountedIn(mesh)).toEqual(['new']);
});

const STOPPED = Object.keys(OBSTACLES).flatMap((name) =>
  [10, 300].map((seconds) => [name, seconds] as const),
);

it.each(STOPPED)('a stopped service gets only one of the copies if the host %s for %i s', (name, seconds) => {
  const { mesh, next, endObstacle } = beforeSwitch(name);
  said(mesh, { command: 'stop', names: ['s_db'] });
  begin(mesh, [next], CONFIRMED);
  const used = new Set<string>();
  for (let second = 0; second < seconds + 120; second++) {
    if (second === seconds) endObstacle();
    runFor(mesh, 1_000);
    for (const volume of mountedIn(mesh)) used.add(volume);
  }
  expect([...used]).toHaveLength(1);
  expect(mountedIn(mesh)).toHaveLength(1);
});

it.each([
  ['waits for its host with `pause`', POLICIES.pauses, 'db:2'],
  ['is undone if its host stays full', {}, 'db:good'],
])('an update that keeps its volume %s', (_, more, last) => {
  const mesh = releaseMesh(2, { image });
  deploy(mesh, [db('good', 'old')]);
  const [host, obstacle] = [homeOf(mesh, 'old'), OBSTACLES['is full']!];
  const next = db('2', 'old', more);
  Object.assign(next.TaskTemplate, obstacle.demands?.(mesh, host));
  obstacle.begin(mesh, host);
  deploy(mesh, [next]);
  runFor(mesh, 300_000);
  const images = (): string[] => containersOf(mesh).map(({ plan }) => plan.image);
  expect(images()).toContain('db:good');
  obstacle.end(mesh, host);
  runFor(mesh, 60_000);
  expect(images().filter((one) => one.startsWith('db'))).toEqual([last]);
});

it.each(Object.entries(POLICIES))(
  'a host that dies during the monitoring ends an update that %s',
  (_, more) => {
    const { mesh, next, host, endObstacle } = beforeSwitch('is down', more);
    endObstacle();
    runFor(mesh, 30_000);
    begin(mesh, [next], CONFIRMED);
    runFor(mesh, 2_000);
    expect(mountedIn(mesh).sort()).toEqual(['new', 'old']);
    cutPower(host);
    runFor(mesh, 100_000);
    boot(host);
    runFor(mesh, 100_000);
    expect(mountedIn(mesh)).toEqual(['old']);
    const [home, drain] = [homeOf(mesh, 'old'), OBSTACLES['is drained']!];
    drain.begin(mesh, home);
    runFor(mesh, 60_000);
    expect(mountedIn(mesh)).not.toContain('new');
    drain.end(mesh, home);
    reboot(mesh);
    expect(mountedIn(mesh)).toEqual(['old']);
  },
);

it('tasks that have switched are not rolled back because another one waits for room', () => {
  const mesh = releaseMesh(3, { image });
  const more = { ...RETURNS, Mode: { Global: {} } };
  deploy(mesh, [db('good', 'old', more)]);
  for (const { engine } of mesh.hosts) engine.volumes.set('new', 0);
  const [host, obstacle] = [mesh.hosts[0]!, OBSTACLES['is full']!];
  const next = db('2', 'new', more);
  Object.assign(next.TaskTemplate, obstacle.demands?.(mesh, host));
  obstacle.begin(mesh, host);
  begin(mesh, [next], CONFIRMED);
  runFor(mesh, 120_000);
  expect(mountedIn(mesh)).toEqual(['old', 'new', 'new']);
  obstacle.end(mesh, host);
  runFor(mesh, 60_000);
  expect(mountedIn(mesh)).toEqual(['new', 'new', 'new']);
});

it('a new version that has served while the old host was down keeps the slot after a reboot', () => {
  const { mesh, next, host, endObstacle } = beforeSwitch('is down', POLICIES.pauses);
  endObstacle();
  cutPower(homeOf(mesh, 'old'));
  runFor(mesh, 60_000);
  begin(mesh, [next], CONFIRMED);
  runFor(mesh, 3_000);
  die(host.engine, running(host.engine)[0]!.name, 1);
  runFor(mesh, 300_000);
  expect(mountedIn(mesh)).toEqual(['new']);
  reboot(mesh);
  expect(mountedIn(mesh)).toEqual(['new']);
});
