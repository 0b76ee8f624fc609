// All containers of a service run the same release of a tag, which each deploy looks up (rules N4, N5).

import { describe, expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import type { Command } from '../../../../protocol/base/input.ts';
import type { Service } from '../../../../protocol/model/services/read.ts';
import { serviceDetail } from '../../../../protocol/views/queries/services.ts';
import type { TagLookup } from '../../../../protocol/views/queries/tags.ts';
import { tagsToResolve } from '../../../../protocol/views/queries/tags.ts';
import {
  command,
  commandOk,
  deploy,
  type Mesh,
  runFor,
  serviceSpec,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, idsOf, readyMesh, starts } from '../scenario.ts';

const digest = (letter: string): string => `sha256:${letter.repeat(64)}`;
const [ONE, TWO] = [digest('1'), digest('2')];
const SILENT: TagLookup = { why: 'connection refused', isLocal: false };

const app = (over: Partial<ServiceSpec> = {}, image = 'reg.test/app'): ServiceSpec =>
  serviceSpec('app', 3, { TaskTemplate: { ContainerSpec: { Image: image } }, ...over });

/** Makes a mesh whose hosts get the image `means` when they pull the tag. */
function meshWith(means: { id: string; digests: string[] } | null = null) {
  const world = { means };
  const mesh = readyMesh(3, { image: (name) => ({ means: name.includes('@') ? null : world.means }) });
  return { mesh, world };
}

function deployed(mesh: Mesh, finding: TagLookup | null, spec = app()) {
  const image = spec.TaskTemplate.ContainerSpec.Image;
  const tags = finding === null ? {} : { [image]: finding };
  const { result } = commandOk(mesh, hostOf(mesh, 1), {
    command: 'deploy',
    stack: null,
    services: [spec],
    tags,
  });
  atRest(mesh, 60_000);
  const [first] = (result?.ok ? result.data : []) as { result: string; changed: string[]; notes: string[] }[];
  return first!;
}

const held = (mesh: Mesh): Service => [...stateOf(hostOf(mesh, 2)).services.values()][0]!;
const imageOf = (mesh: Mesh): string => held(mesh).spec.TaskTemplate.ContainerSpec.Image;
/** Image names with which the running containers were created. */
const planned = (mesh: Mesh): string[] => {
  const all = mesh.hosts.flatMap((host) => [...host.engine.containers.values()]);
  return [...new Set(all.filter(({ seen }) => seen.state === 'running').map(({ plan }) => plan.image))];
};

describe('a tag', () => {
  it('stands for one digest in the whole service, and users see the tag', () => {
    const { mesh } = meshWith();
    expect(deployed(mesh, { digest: ONE })).toMatchObject({ result: 'created', notes: [] });
    expect(planned(mesh)).toEqual([`reg.test/app:latest@${ONE}`]);
    const shown = serviceDetail(stateOf(hostOf(mesh, 3)), held(mesh));
    expect(shown).toMatchObject({ image: 'reg.test/app:latest', digest: ONE });
    expect(shown.tasks.map(({ image }) => image)).toEqual(Array(3).fill('reg.test/app:latest'));
  });

  it('replaces all containers if it means another release, else none', () => {
    const { mesh } = meshWith();
    deployed(mesh, { digest: ONE });
    expect(deployed(mesh, { digest: ONE }).result).toBe('unchanged');
    expect(starts(mesh)).toBe(3);
    expect(deployed(mesh, { digest: TWO })).toMatchObject({ result: 'updated', changed: ['TaskTemplate'] });
    expect(planned(mesh)).toEqual([`reg.test/app:latest@${TWO}`]);
    commandOk(mesh, hostOf(mesh, 2), { command: 'rollback', service: 'app' });
    atRest(mesh, 60_000);
    expect(planned(mesh)).toEqual([`reg.test/app:latest@${ONE}`]);
  });

  it('keeps its release through changes that look nothing up', () => {
    const { mesh } = meshWith();
    deployed(mesh, { digest: ONE });
    expect(deployed(mesh, null).result).toBe('unchanged');
    commandOk(mesh, hostOf(mesh, 1), { command: 'scale', service: 'app', replicas: 5 });
    commandOk(mesh, hostOf(mesh, 3), { command: 'update', service: 'app', change: { force: true } });
    atRest(mesh, 60_000);
    expect(planned(mesh)).toEqual([`reg.test/app:latest@${ONE}`]);
  });

  it('stays a tag if no registry knows it', () => {
    const { mesh } = meshWith();
    expect(deployed(mesh, { why: 'not found', isLocal: true })).toMatchObject({
      result: 'created',
      notes: [],
    });
    expect(imageOf(mesh)).toBe('reg.test/app');
    expect(deployed(mesh, SILENT).notes).toHaveLength(1);
    expect(imageOf(mesh)).toBe('reg.test/app');
  });
});

describe('a registry that gives no digest', () => {
  const LOCAL = { ...SILENT, isLocal: true, isPresent: true };
  const answer = (mesh: Mesh, what: Command): string => {
    const answered = command(mesh, hostOf(mesh, 1), what);
    atRest(mesh, 60_000);
    const { result } = answered;
    return result?.ok ? 'stored' : (result?.failure.message ?? '');
  };
  const deploying = (image: string, finding: TagLookup, more = {}): Command => ({
    command: 'deploy',
    stack: null,
    services: [serviceSpec('other', 1), app({}, image)],
    tags: { [image]: finding },
    ...more,
  });

  it('stops all of a deploy or update if the release came from it', () => {
    const { mesh } = meshWith();
    deployed(mesh, { digest: ONE });
    const ways = /^nothing was changed: .*connection refused.*`--pull missing`.*`pull_policy: missing`/;
    for (const image of ['reg.test/app', 'reg.test/app:2', 'reg.test/renamed']) {
      expect(answer(mesh, deploying(image, SILENT))).toMatch(ways);
      const tags = { [image]: SILENT };
      expect(answer(mesh, { command: 'update', service: 'app', change: { image }, tags })).toMatch(ways);
    }
    expect(answer(mesh, deploying('reg.test/app:2', LOCAL))).toMatch(ways);
    expect(answer(mesh, deploying('reg.test/app:2', SILENT, { pull: 'missing' }))).toMatch(/load the image/);
    expect(stateOf(hostOf(mesh, 1)).services.size).toBe(1);
    expect(imageOf(mesh)).toBe(`reg.test/app:latest@${ONE}`);
  });

  it.each([
    ['reg.test/app', SILENT, { pull: 'missing' }],
    ['reg.test/app:2', { ...SILENT, isPresent: true }, { pull: 'missing' }],
    ['reg.test/app:2', SILENT, { pull: 'never' }],
    ['reg.test/loaded', LOCAL, {}],
    ['other.test/app', SILENT, {}],
  ])('does not stop %s with %j and %j', (image, finding, more) => {
    const { mesh } = meshWith();
    deployed(mesh, { digest: ONE });
    expect(answer(mesh, deploying(image, finding, more))).toBe('stored');
  });

  it.each([
    ['id-1', /^nothing was changed/],
    [ONE, /^stored/],
  ])('stops a service without a digest only if its image was pulled: id %s', (id, expected) => {
    const { mesh } = meshWith({ id, digests: [ONE] });
    deployed(mesh, null);
    expect(answer(mesh, deploying('reg.test/app', SILENT))).toMatch(expected);
  });
});

it('an image can have more digests than a claim holds', () => {
  const digests = Array.from({ length: 30 }, (_, i) => `sha256:${String(i).padStart(64, '0')}`);
  const { mesh } = meshWith({ id: 'id-1', digests });
  expect(deployed(mesh, null).result).toBe('created');
});

it('`ps` shows where a local tag is another image', () => {
  const { mesh } = meshWith({ id: 'sha256:aaaaaaaaaaaaaaaa', digests: [] });
  hostOf(mesh, 3).engine.world.image = () => ({ means: { id: 'sha256:bbbbbbbbbbbbbbbb', digests: [] } });
  deployed(mesh, { why: 'not found', isLocal: true });
  const { tasks } = serviceDetail(stateOf(hostOf(mesh, 2)), held(mesh));
  expect(new Map(tasks.map(({ host, message }) => [host, message]))).toEqual(
    new Map([
      ['h1', 'reg.test/app has different ids: aaaaaaaaaaaa here, bbbbbbbbbbbb on h3'],
      ['h2', 'reg.test/app has different ids: aaaaaaaaaaaa here, bbbbbbbbbbbb on h3'],
      ['h3', 'reg.test/app has different ids: bbbbbbbbbbbb here, aaaaaaaaaaaa on h1, h2'],
    ]),
  );
});

describe('a service without a digest, as 0.1.0 stored them', () => {
  const RUNS_ONE = { id: 'id-1', digests: [ONE] };

  it('gets the digest that its containers run, without replacing them', () => {
    const { mesh, world } = meshWith(RUNS_ONE);
    deployed(mesh, null);
    const before = idsOf(mesh);
    expect(deployed(mesh, { digest: ONE })).toMatchObject({ result: 'unchanged', changed: [] });
    expect(imageOf(mesh)).toBe(`reg.test/app:latest@${ONE}`);
    // The tag now means another release, and hosts without the image get tasks.
    world.means = { id: 'id-2', digests: [TWO] };
    commandOk(mesh, hostOf(mesh, 2), { command: 'scale', service: 'app', replicas: 6 });
    atRest(mesh, 60_000);
    expect(idsOf(mesh)).toEqual(expect.arrayContaining(before));
    expect(planned(mesh).toSorted()).toEqual(['reg.test/app', `reg.test/app:latest@${ONE}`]);
  });

  it('gets that digest too if its containers run on after a rollback', () => {
    const { mesh } = meshWith(RUNS_ONE);
    deployed(mesh, null);
    const before = idsOf(mesh);
    const stuck = (): void => {
      for (const host of mesh.hosts) host.engine.world.image = () => ({ missing: true });
      deploy(mesh, hostOf(mesh, 1), app({}, 'reg.test/mistyped'));
      runFor(mesh, 5_000);
      commandOk(mesh, hostOf(mesh, 2), { command: 'rollback', service: 'app' });
      atRest(mesh, 60_000);
    };
    stuck();
    expect(deployed(mesh, { digest: ONE })).toMatchObject({ result: 'unchanged', changed: [] });
    expect(imageOf(mesh)).toBe(`reg.test/app:latest@${ONE}`);
    stuck();
    expect(idsOf(mesh)).toEqual(before);
  });

  it('is replaced completely if any container runs another release', () => {
    const { mesh, world } = meshWith(RUNS_ONE);
    deployed(mesh, null);
    world.means = { id: 'id-2', digests: [TWO] };
    hostOf(mesh, 2).engine.world.image = () => ({ means: world.means });
    commandOk(mesh, hostOf(mesh, 1), { command: 'scale', service: 'app', replicas: 5 });
    atRest(mesh, 60_000);
    expect(deployed(mesh, { digest: TWO }).result).toBe('updated');
    expect(planned(mesh)).toEqual([`reg.test/app:latest@${TWO}`]);
  });

  it('is left alone if hosts do not report their digests', () => {
    const { mesh } = meshWith(null);
    deployed(mesh, null);
    expect(deployed(mesh, { digest: ONE }).result).toBe('unchanged');
    expect(imageOf(mesh)).toBe('reg.test/app');
  });

  it('gets its digest together with any other change of its containers', () => {
    const { mesh } = meshWith(RUNS_ONE);
    deployed(mesh, null);
    const spec = app();
    spec.TaskTemplate.ContainerSpec.Env = ['A=b'];
    expect(deployed(mesh, { digest: ONE }, spec).result).toBe('updated');
    expect(planned(mesh)).toEqual([`reg.test/app:latest@${ONE}`]);
  });
});

it('only commands with a new image ask a registry, and `pull_policy` can forbid it', () => {
  const { mesh } = meshWith();
  const asked = (what: Command): string[] =>
    tagsToResolve(stateOf(hostOf(mesh, 1)), what).map(({ image }) => image);
  const deploying = (policy: string, image?: string): Command => ({
    command: 'deploy',
    stack: null,
    services: [app({ Labels: { 'shoal.pull-policy': policy } }, image)],
  });
  expect(asked(deploying('always'))).toEqual(['reg.test/app']);
  expect(asked(deploying('missing'))).toEqual(['reg.test/app']);
  expect(asked(deploying('never'))).toEqual([]);
  expect(asked(deploying('always', `app@${ONE}`))).toEqual([]);
  expect(asked(deploying('always', ONE))).toEqual([]);
  deployed(mesh, { digest: ONE }, app({ Labels: { 'shoal.pull-policy': 'missing' } }));
  expect(asked(deploying('missing'))).toEqual([]);
  expect(asked(deploying('missing', 'reg.test/app:2'))).toEqual(['reg.test/app:2']);
  expect(asked(deploying('always'))).toEqual(['reg.test/app']);
  expect(asked({ command: 'update', service: 'app', change: { image: 'reg.test/app' } })).toEqual([]);
  expect(asked({ command: 'update', service: 'app', change: { image: 'b' } })).toEqual(['b']);
  expect(asked({ command: 'update', service: 'app', change: { force: true } })).toEqual([]);
  expect(asked({ command: 'scale', service: 'app', replicas: 1 })).toEqual([]);
});
