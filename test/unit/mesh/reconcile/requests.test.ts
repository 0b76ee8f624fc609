/** A release that fails requests fails its update, and nothing else does (rules C29, E11). */
import { expect, it } from 'vitest';
import { servingClaim } from '../../../../protocol/auction/slots/slots.ts';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { DOMAINS_LABEL, WATCH_REQUESTS_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { createRandom, randomBelow } from '../../../../protocol/base/random.ts';
import { ALL_PATHS_KEY, emptyStatusCounts } from '../../../../protocol/network/domains/answers.ts';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import { commandOk, type Mesh, runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { imagesOf, infoOf, release, releaseMesh, service } from '../releases.ts';
import { hostOf } from '../scenario.ts';

/** `web:fails-30.2` fails 30 % of its requests. */
const web = (tag: string, more: Partial<ServiceSpec> = {}): ServiceSpec => ({
  ...service(`web:${tag}`, 3),
  ...more,
  Labels: { [DOMAINS_LABEL]: 'http://a.test', ...more.Labels },
});
const random = createRandom(1);

/**
 * Sends ten requests a second to the tasks that serve, by h2. `scans`: errors a second at paths that never
 * worked.
 */
function load(mesh: Mesh, seconds: number, scans = 0): number {
  let errors = 0;
  for (let second = 0; second < seconds; second++) {
    const state = stateOf(hostOf(mesh, 2));
    const tasks = [...state.services.values()][0]!.slots.flatMap((slot) => servingClaim(state, slot) ?? []);
    const fails = (): boolean =>
      randomBelow(random, 100) <
      Number(/fails-(\d+)/.exec(tasks[randomBelow(random, 3)]?.body.image ?? '')?.[1] ?? 0);
    const regressions = Array.from({ length: 10 }, fails).filter(Boolean).length;
    const count = { ...emptyStatusCounts(), ok: 10 - regressions, error: regressions, stray: scans };
    hostOf(mesh, 2).agent?.loop.post({
      kind: 'requests',
      counts: { 'a.test': { [ALL_PATHS_KEY]: count } },
    });
    runFor(mesh, 1_000);
    errors += regressions;
  }
  return errors;
}

function serving(spec: ServiceSpec): Mesh {
  const mesh = releaseMesh();
  release(mesh, hostOf(mesh, 1), [spec]);
  load(mesh, 30);
  return mesh;
}

it('a release that answers 500 stops with `pause`, and its new task gets no requests', () => {
  const mesh = serving(web('1'));
  release(mesh, hostOf(mesh, 1), [web('fails-100', { UpdateConfig: { FailureAction: 'pause' } })]);
  load(mesh, 12);
  expect(infoOf(mesh, 'web')).toMatchObject({
    update: 'paused',
    progress: expect.stringMatching(/requests for a.test failed.*the old tasks are serving/),
  });
  expect(load(mesh, 30)).toBe(0);
  release(mesh, hostOf(mesh, 1), [web('2')]);
  load(mesh, 40);
  expect(imagesOf(mesh, 'web')).toEqual(Array(3).fill('web:2'));
});

it('it is undone by default, and fails again when it is repeated', () => {
  const mesh = serving(web('1'));
  release(mesh, hostOf(mesh, 1), [web('fails-100')]);
  load(mesh, 25);
  expect([infoOf(mesh, 'web')?.wentBack, imagesOf(mesh, 'web')]).toEqual([true, Array(3).fill('web:1')]);
  release(mesh, hostOf(mesh, 1), [web('fails-100')]);
  load(mesh, 15);
  expect(load(mesh, 20)).toBe(0);
});

it('a task with a volume is not rolled back', () => {
  const withData = (tag: string): ServiceSpec => {
    const spec = web(tag, {
      UpdateConfig: { FailureAction: 'rollback' },
      Mode: { Replicated: { Replicas: 3 } },
    });
    spec.TaskTemplate.ContainerSpec['Mounts'] = [{ Type: 'volume', Source: 'rows', Target: '/data' }];
    return spec;
  };
  const mesh = serving(withData('1'));
  release(mesh, hostOf(mesh, 1), [withData('fails-100')]);
  load(mesh, 40);
  expect(infoOf(mesh, 'web')).toMatchObject({
    update: 'paused',
    wentBack: false,
    progress: expect.stringContaining('have data'),
  });
});

it.each<[string, string, ServiceSpec, number]>([
  ['a scanner', '1', web('2'), 20],
  ['an app that failed before', 'fails-60.1', web('fails-60.2'), 0],
  ['the mend of an app that only fails', 'fails-100', web('2'), 0],
  [
    'a service that has turned the watch off',
    '1',
    web('fails-100', { Labels: { [WATCH_REQUESTS_LABEL]: 'false' } }),
    0,
  ],
])('%s stops no update', (_, before, next, scans) => {
  const mesh = serving(web(before));
  release(mesh, hostOf(mesh, 1), [next]);
  load(mesh, 40, scans);
  expect(infoOf(mesh, 'web')).toMatchObject({ update: null, image: next.TaskTemplate.ContainerSpec.Image });
});

it('twenty releases that fail 1 % of their requests all complete', () => {
  const mesh = serving(web('fails-1.0'));
  for (let number = 1; number <= 20; number++) {
    release(mesh, hostOf(mesh, 1), [web(`fails-1.${number}`)]);
    load(mesh, 30);
    expect([number, infoOf(mesh, 'web')?.update]).toEqual([number, null]);
  }
});

it('a domain that mostly fails is a problem on every host, and a rollback to it is not judged', () => {
  const mesh = serving(web('fails-100'));
  const kinds = () => listProblems(stateOf(hostOf(mesh, 3))).map(({ kind }) => kind);
  expect(kinds()).toEqual(['requests-fail']);
  release(mesh, hostOf(mesh, 1), [web('2')]);
  load(mesh, 400);
  expect(kinds()).toEqual([]);
  commandOk(mesh, hostOf(mesh, 1), { command: 'rollback', service: 'web' });
  load(mesh, 40);
  expect(imagesOf(mesh, 'web')).toEqual(Array(3).fill('web:fails-100'));
});
