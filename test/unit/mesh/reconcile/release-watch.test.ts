/** An update watches its new tasks, and ends no old task while a new one fails (rule C28). */

import { expect, it } from 'vitest';
import { slotViewsOf } from '../../../../protocol/auction/updates/watch.ts';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { entriesOf } from '../../../../protocol/rows/records/table.ts';
import {
  mustDelayDockerVerify,
  type SwarmUpdateStatus,
  swarmUpdateStatus,
} from '../../../../protocol/views/swarm/update-status.ts';
import { commandOk, type Mesh, runFor, runUntilTrue, stateOf } from '../../../../sim/mesh/mesh.ts';
import { editAsDocker, imagesOf, infoOf, release, releaseMesh, service } from '../releases.ts';
import { atRest, hostOf, idsOf } from '../scenario.ts';

function serving(replicas: number, over: Partial<ServiceSpec> = {}): Mesh {
  const mesh = releaseMesh();
  release(mesh, hostOf(mesh, 1), [{ ...service('web:1', replicas), ...over }]);
  atRest(mesh, 10_000);
  return mesh;
}

const oldOnes = (mesh: Mesh): number => imagesOf(mesh, 'web').filter((image) => image === 'web:1').length;

function dockerStatus(mesh: Mesh): SwarmUpdateStatus | undefined {
  const state = stateOf(hostOf(mesh, 2));
  const [web] = state.services.values();
  return web && swarmUpdateStatus(state, web, slotViewsOf(state, web));
}

const dockerState = (mesh: Mesh): string | undefined => dockerStatus(mesh)?.State;

it.each([
  [1, 'fail-0.3'],
  [1, 'fail-8'],
  [3, 'fail-3'],
  [3, 'fail-8'],
])("%i replicas all serve on when the release is %s, and Docker's update stays paused", (replicas, tag) => {
  const mesh = serving(replicas);
  const before = idsOf(mesh);
  editAsDocker(mesh, hostOf(mesh, 1), service(`web:${tag}`, replicas));
  runUntilTrue(mesh, 12_000, () => infoOf(mesh, 'web')?.update === 'paused');
  expect(infoOf(mesh, 'web')?.progress).toContain(`web:${tag} says why`);
  runFor(mesh, 1_000);
  for (let second = 0; second < 120; second++) {
    expect([second, dockerState(mesh)]).toEqual([second, 'paused']);
    runFor(mesh, 1_000);
  }
  expect(idsOf(mesh)).toEqual(expect.arrayContaining(before));
  release(mesh, hostOf(mesh, 1), [service('web:2', replicas)]);
  runUntilTrue(mesh, 60_000, () => dockerState(mesh) === 'completed');
  runFor(mesh, 4_000);
  expect(imagesOf(mesh, 'web')).toEqual(Array(replicas).fill('web:2'));
});

it.each<[string, number, Partial<ServiceSpec>, boolean]>([
  ['5 s later for one replica', 1, {}, true],
  ['5 s later for replicas that are replaced at once', 2, { UpdateConfig: { Parallelism: 0 } }, true],
  ['at once with a monitor, which it reads itself', 1, { UpdateConfig: { Monitor: 20e9 } }, false],
])('the docker command begins its own 5 s of verifying %s', (_, replicas, over, isLater) => {
  const mesh = serving(replicas, over);
  const state = stateOf(hostOf(mesh, 2));
  const isEarly = (): boolean =>
    [...state.services.values()].some((web) => mustDelayDockerVerify(state, web));
  release(mesh, hostOf(mesh, 1), [{ ...service('web:2', replicas), ...over }]);
  runUntilTrue(mesh, 5_000, () => imagesOf(mesh, 'web').includes('web:2'));
  runFor(mesh, 4_000);
  expect(isEarly()).toBe(isLater);
  runFor(mesh, 2_000);
  expect([isEarly(), dockerState(mesh)]).toEqual([false, 'updating']);
});

it.each([1, 2])(
  'no further old task ends after a crash that outlasts the watch, with %i at a time',
  (Parallelism) => {
    const UpdateConfig = Parallelism > 1 ? { Parallelism, Delay: 4e9 } : undefined;
    const mesh = serving(24, { UpdateConfig });
    const before = idsOf(mesh);
    release(mesh, hostOf(mesh, 1), [{ ...service('web:fail-12', 24), UpdateConfig }]);
    runFor(mesh, 18_000);
    const left = idsOf(mesh).filter((id) => before.includes(id));
    expect(left.length).toBeGreaterThan(0);
    runFor(mesh, 180_000);
    expect(idsOf(mesh)).toEqual(expect.arrayContaining(left));
    // The second crash fails the deploy, so each slot gets its old version again (rule C24).
    expect(oldOnes(mesh)).toBe(24);
  },
);

it.each<[string, Partial<ServiceSpec>, number | undefined, number, number]>([
  ['by default', {}, undefined, 5_000, 5_000],
  ['with update_config', { UpdateConfig: { Parallelism: 1 } }, undefined, 10_000, 5_000],
  ['by monitor', { UpdateConfig: { Monitor: 20e9 } }, undefined, 15_000, 20_000],
  ['by --monitor', { UpdateConfig: { Monitor: 20e9, Parallelism: 1 } }, 2_000, 2_000, 2_000],
])('the first and the last new task are watched %s', (_, over, monitorMs, firstMs, lastMs) => {
  const mesh = serving(2, over);
  const count = (): number => imagesOf(mesh, 'web').filter((image) => image === 'web:2').length;
  release(mesh, hostOf(mesh, 1), [{ ...service('web:2', 2), ...over }], monitorMs);
  runUntilTrue(mesh, 5_000, () => count() === 1);
  runFor(mesh, 500);
  expect(infoOf(mesh, 'web')).toMatchObject({ update: 'updating', isWatched: true });
  const toSecond = 500 + runUntilTrue(mesh, 60_000, () => count() === 2);
  const toEnd = runUntilTrue(mesh, 60_000, () => infoOf(mesh, 'web')?.update === null);
  for (const [took, asked] of [
    [toSecond, firstMs],
    [toEnd, lastMs],
  ] as const) {
    expect(took).toBeGreaterThanOrEqual(asked - 100);
    expect(took).toBeLessThan(asked + 1_500);
  }
});

it('the last good task outlives two bad releases in a row', () => {
  const mesh = serving(1);
  const [good] = idsOf(mesh);
  for (const tag of ['fail-8', 'fail-7']) {
    release(mesh, hostOf(mesh, 1), [service(`web:${tag}`)]);
    runFor(mesh, 4_000);
  }
  runFor(mesh, 30_000);
  expect(idsOf(mesh)).toContain(good);
});

it('an update by Docker goes on once a failed task has recovered', () => {
  let failures = 1;
  const image = (name: string) => (name === 'web:2' && failures > 0 ? { exitMs: 2_000, exitCode: 1 } : {});
  const mesh = releaseMesh(1, { image });
  release(mesh, hostOf(mesh, 1), [service('web:1', 2)]);
  atRest(mesh, 10_000);
  editAsDocker(mesh, hostOf(mesh, 1), service('web:2', 2));
  runUntilTrue(mesh, 10_000, () => infoOf(mesh, 'web')?.update === 'paused');
  failures = 0;
  runUntilTrue(mesh, 60_000, () => infoOf(mesh, 'web')?.update === null);
  expect(imagesOf(mesh, 'web')).toEqual(['web:2', 'web:2']);
});

it('the docker command is told the failure as soon as an update counts as paused', () => {
  const mesh = serving(1);
  for (const { engine } of mesh.hosts) engine.trouble.failing = 1;
  release(mesh, hostOf(mesh, 1), [service('web:2', 1)]);
  runUntilTrue(mesh, 30_000, () => dockerState(mesh) === 'paused');
  expect(dockerStatus(mesh)?.Message).toMatch(/has failed: .*server error/);
});

it('an update by Docker goes on after a task of a drained host has failed to start elsewhere, and the drain was undone', () => {
  const mesh = serving(3);
  const first = hostOf(mesh, 1);
  const state = stateOf(first);
  const last = slotViewsOf(state, [...state.services.values()][0]!).at(-1)!;
  const host = mesh.hosts.find(({ id }) => id === last.holder?.row.origin)!.name;
  const hasFailed = (): boolean =>
    entriesOf(state.table, 'claim', last.slot).some(({ body }) => body.lastFailure);
  editAsDocker(mesh, first, service('web:2', 3));
  runUntilTrue(mesh, 5_000, () => imagesOf(mesh, 'web').includes('web:2'));
  for (const { engine } of mesh.hosts) engine.trouble.failing = 1;
  commandOk(mesh, first, { command: 'setAvailability', host, availability: 'drain' });
  runUntilTrue(mesh, 5_000, hasFailed);
  commandOk(mesh, first, { command: 'setAvailability', host, availability: 'active' });
  for (const { engine } of mesh.hosts) engine.trouble.failing = 0;
  runFor(mesh, 3_000);
  expect([infoOf(mesh, 'web')?.update, dockerState(mesh)]).toEqual(['updating', 'updating']);
  runUntilTrue(mesh, 90_000, () => dockerState(mesh) === 'completed');
  // A container that the engine could not remove is tried again after a pause.
  atRest(mesh, 120_000);
  expect(imagesOf(mesh, 'web')).toEqual(Array(3).fill('web:2'));
});
