/**
 * Scheduled jobs and workers outlast a failed release, and a crash on a new volume is reported (rules C27,
 * C59, D8).
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import type { ImageModel } from '../../sim/engine/model.ts';
import { cutPower } from '../../sim/machine/host.ts';
import { runFor, runUntilTrue, stateOf } from '../../sim/mesh/mesh.ts';
import { lookAt } from '../unit/mesh/deploy-and-wait.ts';
import {
  AFTER_MIGRATION,
  imagesOf,
  infoOf,
  release,
  releaseMesh,
  service,
  shop,
} from '../unit/mesh/releases.ts';
import { deploying, spec, usersMesh, volume } from '../unit/mesh/users.ts';
import { draw, SEEDS } from './projects.ts';

function scheduled(Image: string, dependsOn?: string): ServiceSpec {
  const ContainerSpec = { Image, Labels: { 'shoal.schedule': '*/10 * * * * *' } };
  return { ...service(Image, 1, dependsOn), TaskTemplate: { ContainerSpec }, Mode: { ReplicatedJob: {} } };
}

it.each(SEEDS)(
  'a scheduled job runs only versions whose migration has succeeded, with seed %i',
  async (seed) => {
    const ends = await draw(fc.shuffledSubarray(['ok', 'fail', 'fail'], { minLength: 3 }), seed);
    const mesh = releaseMesh(2, { seed });
    function imagesWithin(ms: number): string[] {
      const seen = new Set<string>();
      for (let passedMs = 0; passedMs < ms; passedMs += 500) {
        runFor(mesh, 500);
        for (const image of imagesOf(mesh, 'nightly')) seen.add(image);
      }
      return [...seen];
    }
    let good = '';
    for (const [at, end] of ['ok', ...ends].entries()) {
      const image = `nightly:ok-1.${at}`;
      const specs = [
        scheduled(image, seed % 2 ? undefined : AFTER_MIGRATION),
        ...shop(`${end}-30.${at}`, `${at}`),
      ];
      for (const host of mesh.hosts) {
        release(mesh, host, specs);
        const during = imagesWithin(12_000);
        if (good) expect(during).toEqual([good]);
      }
      runFor(mesh, 20_000);
      if (end === 'ok') good = image;
      expect(imagesWithin(20_000)).toEqual([good]);
    }
  },
);

it('a scheduled job does not wait for a job that depends on it', () => {
  const mesh = releaseMesh(1);
  for (const at of [1, 2]) {
    release(mesh, mesh.hosts[0]!, [
      scheduled(`nightly:ok-${at}`),
      service(`db:${at}`, 1, 'nightly:service_started'),
      service(`migrate:ok-${at}`, 1, 'db:service_started'),
      service(`app:${at}`, 1, AFTER_MIGRATION),
    ]);
    runFor(mesh, 60_000);
  }
  expect([imagesOf(mesh, 'app'), infoOf(mesh, 'nightly')?.image]).toEqual([['app:2'], 'nightly:ok-2']);
});

it.each(
  SEEDS.flatMap((seed) => ['crashes', 'loses its host', 'recovers'].map((fate) => [fate, seed] as const)),
)(
  'a worker that is released with its database and %s ends in a working version, with seed %i',
  async (fate, seed) => {
    const next: Partial<ImageModel> = {
      exitMs: await draw(fc.integer({ min: 10, max: 900 }), seed),
      exitCode: 1,
    };
    const image = (name: string) => ({
      listens: { ports: [], afterMs: 0 },
      ...(name === 'worker:2' && next),
    });
    const { mesh, tell } = usersMesh(3, { image, seed });
    for (const at of [1, 2]) {
      const db = spec('s_db', { Image: `db:${at}`, Mounts: [volume('data')] });
      const worker = spec('s_worker', { Image: `worker:${at}` });
      db.TaskTemplate.Placement = { Constraints: ['node.hostname==h1'] };
      worker.TaskTemplate.Placement = { Constraints: ['node.hostname!=h1'] };
      expect(tell(deploying('s', [db, worker]))).toBe('');
      runFor(mesh, at === 1 ? 60_000 : 8_000);
    }
    if (fate === 'recovers') next.exitMs = null;
    if (fate === 'loses its host')
      cutPower(mesh.hosts.slice(1).find((host) => stateOf(host).local.work.size > 0)!);
    runFor(mesh, 120_000);
    expect(imagesOf(mesh, 'worker')).toEqual(['worker:1']);
  },
);

it.each([
  ['a new volume', true],
  ['a volume that a host already had', false],
  ['the volume of a removed service', false],
  ['a new volume, once it listens', false],
  ['a read-only volume', false],
])('a crash on %s is a warning: %s', (what, isWarned) => {
  const model: Partial<ImageModel> = {
    listens: { ports: [5432], afterMs: what.includes('listens') ? 0 : 9_000 },
  };
  const { mesh, tell, state } = usersMesh(1, { image: () => ({ ...model }) });
  const db = spec('s_db', { Mounts: [volume('data', { ReadOnly: what.includes('read-only') })] });
  const { engine, id } = mesh.hosts[0]!;
  if (what.includes('removed') || what.includes('already')) {
    tell(deploying('s', [db]));
    runFor(mesh, 20_000);
    expect(tell(deploying('s', [spec('s_other')], { prune: true }))).toBe('');
    runFor(mesh, 20_000);
  }
  const starts = engine.started.length;
  Object.assign(model, { exitMs: 6_000, exitCode: 3, lastLine: 'no such role' });
  const volumes = { found: { data: [id] }, silent: [] };
  expect(tell(deploying('s', [db], what.includes('already') ? { volumes } : {}))).toBe('');
  runFor(mesh, 2_000);
  model.exitMs = null;
  runUntilTrue(mesh, 30_000, () => engine.started.length === starts + 2);
  runFor(mesh, 20_000);
  const warning = { kind: 'partly-filled', text: expect.stringMatching(/volume data.*no such role/) };
  expect(lookAt(state()).services.find(({ name }) => name === 's_db')?.outcome).toMatchObject({
    state: 'good',
    findings: isWarned ? [warning] : [],
  });
});

it('a scheduled job waits for an unchanged migration that has failed', () => {
  const mesh = releaseMesh(1);
  for (const [job, migration] of [
    [1, 'ok-1'],
    [1, 'fail-1'],
    [2, 'fail-1'],
  ] as const) {
    release(mesh, mesh.hosts[0]!, [scheduled(`nightly:ok-${job}`), ...shop(migration, '1')]);
    runFor(mesh, 40_000);
  }
  const images = [...stateOf(mesh.hosts[0]!).services.values()].map(
    ({ spec }) => spec.TaskTemplate.ContainerSpec.Image,
  );
  expect(images).toContain('nightly:ok-1');
});

it.each([
  ['a good app that stops first', [80], 2, 'app:2'],
  ['a worker whose next version is bad', [], 3, 'app:1'],
])('after crashes without its database, %s ends in a working version', (_, ports, last, wanted) => {
  let isDown = false;
  const image = (name: string) => ({
    listens: { ports, afterMs: 0 },
    ...((name === 'app:3' || (isDown && name === 'app:2')) && { exitMs: 300, exitCode: 1 }),
  });
  const { mesh, tell } = usersMesh(1, { image });
  for (const at of [1, 2, last]) {
    isDown = at === 2 && !isDown;
    const db = spec(
      's_db',
      { Mounts: [volume('data')] },
      { Mode: { Replicated: { Replicas: isDown ? 0 : 1 } } },
    );
    const app = spec(
      's_app',
      { Image: `app:${at}` },
      ports.length > 0 ? { UpdateConfig: { Order: 'stop-first', FailureAction: 'pause' } } : {},
    );
    const isRepeated = at === 2 && !isDown;
    expect(tell(deploying('s', isRepeated ? [db] : [db, app]))).toBe('');
    runFor(mesh, at === 3 ? 400_000 : 100_000);
  }
  expect(imagesOf(mesh, 'app')).toEqual([wanted]);
});
