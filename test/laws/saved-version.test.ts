/**
 * A stack's backup holds the version that works with its data, and not one at which an update has stopped
 * (rule G13).
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { stackDefinition } from '../../agent/data/backups/definition.ts';
import { updateConfigStamp } from '../../protocol/auction/slots/rollout-rows.ts';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { BUILD_CHECKSUM_LABEL } from '../../protocol/base/formats/labels.ts';
import { writeRollout } from '../../protocol/reconcile/containers/rollout.ts';
import { die, running } from '../../sim/engine/engine.ts';
import type { ImageModel } from '../../sim/engine/model.ts';
import { cutPower } from '../../sim/machine/host.ts';
import { commandOk, type Mesh, runFor, stateOf } from '../../sim/mesh/mesh.ts';
import { AFTER_MIGRATION, imagesOf, infoOf, release, releaseMesh, service } from '../unit/mesh/releases.ts';
import { draw, SEEDS } from './projects.ts';

const BEHAVIOURS: Record<string, Partial<ImageModel>> = {
  ends: { exitMs: 500, exitCode: 0 },
  crashes: { exitMs: 3_000, exitCode: 1 },
  refused: { refusal: 'no such program' },
  // `service` gives this image a health check.
  slow: { healthyMs: null },
};
const image = (name: string) => BEHAVIOURS[name.split(/[:.]/)[1]!] ?? {};

const PAUSES = { UpdateConfig: { FailureAction: 'pause' } } as const;

const saved = (mesh: Mesh) => stackDefinition(stateOf(mesh.hosts[0]!), 'shop');
const savedImages = (mesh: Mesh): string[] =>
  saved(mesh).services.map(({ spec }) => spec.TaskTemplate.ContainerSpec.Image);

function withVolume(spec: ServiceSpec): ServiceSpec {
  spec.TaskTemplate.ContainerSpec.Mounts = [{ Type: 'volume', Source: 'data', Target: '/data' }];
  return spec;
}

/** Writes the verdict of a proxy (rule C29). */
function failRequests(mesh: Mesh): void {
  const state = stateOf(mesh.hosts[0]!);
  const app = [...state.services.values()].find(({ name }) => name === 'app')!;
  writeRollout(state, app, { requests: { config: updateConfigStamp(state.table, app), why: 'status 500' } });
}

function loseTasks(mesh: Mesh): void {
  for (const { engine } of mesh.hosts) for (const one of running(engine)) die(engine, one.name, 1);
  runFor(mesh, 10_000);
}

const story = fc.record({
  hosts: fc.integer({ min: 1, max: 3 }),
  replicas: fc.integer({ min: 1, max: 2 }),
  policy: fc.constantFrom(undefined, 'pause' as const),
  kinds: fc.shuffledSubarray(['good', 'crashes', 'errs', 'refused'], { minLength: 4 }),
});

it.each(SEEDS)('a backup holds the last good version and the last migration, with seed %i', async (seed) => {
  const drawn = await draw(story, seed);
  const { hosts, replicas, policy, kinds } = drawn;
  const mesh = releaseMesh(hosts, { image, seed });
  let good = '';
  for (const [at, kind] of ['good', ...kinds].entries()) {
    const name = `app:${kind}.${at}`;
    const app = service(name, replicas, AFTER_MIGRATION);
    app.Labels = { ...app.Labels, [BUILD_CHECKSUM_LABEL]: name };
    if (policy) app.UpdateConfig = { FailureAction: policy };
    const services = [app, service(`migrate:ends.${at}`)];
    for (const { TaskTemplate } of services)
      TaskTemplate.ContainerSpec['Configs'] = [{ File: { Name: 'src' }, ConfigName: 'shop_src' }];
    const files = [
      { kind: 'config' as const, name: 'shop_src', bytes: new TextEncoder().encode(name), isFolder: false },
    ];
    commandOk(mesh, mesh.hosts[at % hosts]!, { command: 'deploy', stack: 'shop', services, files });
    runFor(mesh, 6_000);
    if (kind === 'errs') failRequests(mesh);
    runFor(mesh, 45_000);
    if (kind === 'good') good = name;
    else if ((seed + at) % 2 === 0) loseTasks(mesh);
    const about = JSON.stringify({ name, ...drawn });
    expect(savedImages(mesh), about).toEqual([good, `migrate:ends.${at}`]);
    expect(saved(mesh).services[0]?.spec.Labels?.[BUILD_CHECKSUM_LABEL], about).toBe(good);
    expect(JSON.stringify(saved(mesh).files), about).toContain(btoa(good));
  }
});

it.each([
  ['db:crashes', 'db:good', {}, null],
  ['db:crashes', 'db:good', PAUSES, 'paused'],
  ['db:slow', 'db:slow', {}, 'paused'],
])('after the release %s, a backup holds %s, which runs on the data: %j', (name, runs, policy, update) => {
  const mesh = releaseMesh(1, { image });
  for (const one of ['db:good', name]) {
    release(mesh, mesh.hosts[0]!, [withVolume({ ...service(one), ...policy })], undefined, 'shop');
    runFor(mesh, 300_000);
  }
  expect(infoOf(mesh, 'db')?.update).toBe(update);
  expect(imagesOf(mesh, 'db')).toEqual([runs]);
  expect(savedImages(mesh)).toEqual([runs]);
  expect(saved(mesh).failing).toEqual(runs === name ? ['db'] : undefined);
});

it.each([
  [{}, null],
  [PAUSES, 'paused'],
])('a backup holds the version and volumes before a failed change of the mounts: %j', (policy, update) => {
  const mesh = releaseMesh(1, { image });
  for (const spec of [withVolume(service('app:good')), { ...service('app:crashes'), ...policy }]) {
    commandOk(mesh, mesh.hosts[0]!, { command: 'deploy', stack: 'shop', services: [spec], confirm: 'all' });
    runFor(mesh, 45_000);
  }
  expect(infoOf(mesh, 'app')?.update).toBe(update);
  expect(savedImages(mesh)).toEqual(['app:good']);
  expect(saved(mesh).volumes).toMatchObject([{ name: 'data' }]);
});

it('a backup holds no version that was rejected before a rollback', () => {
  const mesh = releaseMesh(1, { image });
  for (const name of ['app:good', 'app:crashes.1', 'app:good', 'app:crashes.2']) {
    release(mesh, mesh.hosts[0]!, [service(name)], undefined, 'shop');
    runFor(mesh, 30_000);
  }
  loseTasks(mesh);
  expect(savedImages(mesh)).toEqual(['app:good']);
});

it.each([
  ['db:good', undefined],
  ['db:ends', undefined],
  ['db:crashes', ['db']],
  ['db:refused', ['db']],
  ['db:slow', ['db']],
])('a backup of the first release %s marks %j as failing', (name, failing) => {
  const mesh = releaseMesh(1, { image });
  const spec = withVolume(service(name));
  if (name === 'db:ends') spec.TaskTemplate.RestartPolicy = { Condition: 'none' };
  release(mesh, mesh.hosts[0]!, [spec], undefined, 'shop');
  runFor(mesh, 400_000);
  for (let second = 0; second < 70; second++) {
    runFor(mesh, 1_000);
    expect(saved(mesh).failing).toEqual(failing);
  }
});

it('a backup does not mark a release because its host is down', () => {
  const mesh = releaseMesh(2, { image });
  const [first, second] = mesh.hosts;
  const spec = service('app:good');
  spec.TaskTemplate.Placement = { Constraints: [`node.id==${second!.id}`] };
  release(mesh, first!, [spec], undefined, 'shop');
  runFor(mesh, 30_000);
  cutPower(second!);
  runFor(mesh, 60_000);
  expect(imagesOf(mesh, 'app')).toEqual([]);
  expect(saved(mesh).failing).toBeUndefined();
});

it('a backup marks a server that has crashed and is not restarted', () => {
  const mesh = releaseMesh(1, { image });
  const spec = service('app:good');
  spec.EndpointSpec = { Ports: [{ PublishedPort: 8080, TargetPort: 80 }] };
  spec.TaskTemplate.RestartPolicy = { Condition: 'none' };
  release(mesh, mesh.hosts[0]!, [spec], undefined, 'shop');
  runFor(mesh, 30_000);
  loseTasks(mesh);
  expect(saved(mesh).failing).toEqual(['app']);
});
