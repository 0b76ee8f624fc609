/**
 * Setting a shared secret or config during a failed update leaves all running services with one content, and
 * the advice of a refusal works (rule C75). So does a rollback of the stack (rule C51). The oracle reads the
 * files of the engines' containers.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { CONFIRM_ALL } from '../../protocol/base/failures/consent.ts';
import type { Command } from '../../protocol/base/input.ts';
import { newestFileVersion } from '../../protocol/model/objects/files/versions.ts';
import { running } from '../../sim/engine/engine.ts';
import { command, commandOk, runFor, stateOf } from '../../sim/mesh/mesh.ts';
import { imagesOf, infoOf, releaseMesh, service } from '../unit/mesh/releases.ts';
import { draw, SEEDS } from './projects.ts';

const story = fc.record({
  hosts: fc.constantFrom(1, 3),
  replicas: fc.integer({ min: 1, max: 2 }),
  Order: fc.constantFrom('start-first' as const, 'stop-first' as const),
  failing: fc.shuffledSubarray(['web', 'api'], { minLength: 1 }),
  releases: fc.subarray(['bad.1', 'bad.2'], { minLength: 1 }),
});

/** The broker has a volume, so it stops first. */
async function sharing(seed: number, side = 'clients', FailureAction: 'pause' | 'rollback' = 'pause') {
  const { hosts, replicas, Order, releases, ...drawn } = await draw(story, seed);
  const failing = side === 'broker' ? ['broker'] : drawn.failing;
  const kind = seed % 2 === 0 ? 'config' : 'secret';
  const broken = new Set<string>();
  const image = (name: string) =>
    name.includes('bad') || broken.has(name) ? { exitMs: 300, exitCode: 1 } : {};
  const mesh = releaseMesh(hosts, { image, seed });
  const host = mesh.hosts[0]!;
  const fileOf = (text: string) =>
    ({ kind, name: 'key', bytes: new TextEncoder().encode(text), isFolder: false }) as const;
  function specOf(name: string) {
    if (!name.startsWith('broker'))
      return { ...service(name, replicas), UpdateConfig: { Order, FailureAction } };
    const spec = { ...service(name), UpdateConfig: { FailureAction } };
    spec.TaskTemplate.ContainerSpec.Mounts = [{ Type: 'volume', Source: 'data', Target: '/data' }];
    return spec;
  }
  function ship(images: string[], text?: string): void {
    const File = { Name: 'key' };
    const uses =
      kind === 'secret'
        ? { Secrets: [{ File, SecretName: 'key' }] }
        : { Configs: [{ File, ConfigName: 'key' }] };
    const specs = images.map(specOf);
    for (const spec of specs) Object.assign(spec.TaskTemplate.ContainerSpec, uses);
    // A deploy that brings a content replaces the one that was set by hand, which needs consent.
    const brought = text ? { files: [fileOf(text)], confirm: CONFIRM_ALL } : { files: [] };
    must({ command: 'deploy', stack: 'iot', services: specs, ...brought });
    runFor(mesh, 70_000);
  }
  /** Returns the refusal, or an empty string. */
  function set(text: string): string {
    const answer = command(mesh, host, { command: 'setFile', file: fileOf(text), stack: null });
    runFor(mesh, 70_000);
    return answer.result?.ok === false ? answer.result.failure.message : '';
  }
  const newest = () => newestFileVersion(stateOf(host).table, kind, 'key')?.id;
  function expectOneContent(id = newest()): void {
    const mounted = mesh.hosts
      .flatMap(({ engine }) => running(engine).map(({ name }) => engine.containers.get(name)!))
      .flatMap(({ plan }) => plan.files ?? [])
      .map(({ version }) => version);
    expect([...new Set(mounted)]).toEqual([id]);
  }
  function failReleases(): void {
    for (const tag of releases) ship(failing.map((name) => `${name}:${tag}`));
  }
  const must = (order: Command) => commandOk(mesh, host, order);
  set('first');
  ship(['broker:good', 'web:good', 'api:good']);
  return { mesh, failing, broken, ship, newest, set, must, failReleases, expectOneContent };
}

describe.each(SEEDS)('a shared file, with seed %i', (seed) => {
  it.each([
    ['rollback', 'clients'],
    ['stop', 'clients'],
    ['rollback', 'broker'],
    ['stop', 'broker'],
  ])('changes for nobody until the advised %s of the %s', async (way, side) => {
    const { set, must, failReleases, expectOneContent } = await sharing(seed, side);
    failReleases();
    expect(set('first')).toBe('');
    const refusal = set('second');
    expectOneContent();
    if (way === 'stop') must({ command: 'stop', names: /`shoal stop (.+?)`/.exec(refusal)![1]!.split(' ') });
    else
      for (const [, name, to] of refusal.matchAll(/`shoal rollback (\S+) --to (\d+)`/g))
        must({ command: 'rollback', service: name!, to: Number(to) });
    expect(set('second')).toBe('');
    expectOneContent();
  });

  it.each([
    ['stays', 'broker:bad web:good api:good', 'broker:fixed web:fixed api:good'],
    ['goes back', 'broker:bad web:good api:good', 'broker:fixed web:bad api:good'],
    ['stays', 'broker:good web:bad api:bad', 'broker:good web:fixed api:fixed'],
    ['goes back', 'broker:bad web:bad api:bad', 'broker:fixed web:fixed api:bad.2'],
    ['goes back', 'broker:good web:bad api:good', ''],
  ])('%s for all in a rollback of the stack, if it came with %s', async (fate, first, second) => {
    const { mesh, ship, newest, must, expectOneContent } = await sharing(seed);
    const original = newest();
    ship(first.split(' '), 'second');
    if (second) ship(second.split(' '));
    must({ command: 'rollbackStack', stack: 'iot', force: true });
    runFor(mesh, 70_000);
    expectOneContent(fate === 'stays' ? newest() : original);
    for (const name of ['broker', 'web', 'api'])
      expect([...new Set(imagesOf(mesh, name))]).toEqual([`${name}:good`]);
  });

  it.each(['clients', 'broker'])('changes for all after an undone release of the %s', async (side) => {
    const { set, failReleases, expectOneContent } = await sharing(seed, side, 'rollback');
    failReleases();
    expect(set('second')).toBe('');
    expectOneContent();
  });

  it.each(['broker:bad web:good api:good', 'broker:good web:bad api:bad'])(
    'goes back for all if it came with %s, which is undone',
    async (images) => {
      const { ship, newest, expectOneContent } = await sharing(seed, 'clients', 'rollback');
      const original = newest();
      ship(images.split(' '), 'second');
      expectOneContent(original);
    },
  );

  it.each(['pause', 'rollback'] as const)(
    'can be corrected after its own change has failed: %s',
    async (action) => {
      const { mesh, failing, broken, set, expectOneContent } = await sharing(seed, 'clients', action);
      for (const name of failing) broken.add(`${name}:good`);
      expect(set('wrong')).toBe('');
      expect(infoOf(mesh, failing[0]!)).toMatchObject(
        action === 'pause' ? { update: 'paused' } : { wentBack: true },
      );
      broken.clear();
      expect(set('right')).toBe('');
      expectOneContent();
    },
  );
});
