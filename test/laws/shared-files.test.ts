/**
 * Setting a shared secret or config during a failed update leaves all running services with one content, and the advice of
 * a refusal works (rule C75). The oracle reads the files of the engines' containers.
 */

import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Command } from '../../protocol/base/input.ts';
import { newestOf } from '../../protocol/model/objects/files/versions.ts';
import { running } from '../../sim/engine/engine.ts';
import { command, commandOk, runFor, stateOf } from '../../sim/mesh/mesh.ts';
import { infoOf, release, releaseMesh, service } from '../unit/mesh/releases.ts';
import { draw, SEEDS } from './projects.ts';

const story = fc.record({
  hosts: fc.constantFrom(1, 3),
  replicas: fc.integer({ min: 1, max: 2 }),
  Order: fc.constantFrom('start-first' as const, 'stop-first' as const),
  failing: fc.shuffledSubarray(['web', 'api'], { minLength: 1 }),
  releases: fc.subarray(['bad.1', 'bad.2'], { minLength: 1 }),
});

function sharing(seed: number) {
  const { hosts, replicas, Order, failing, releases } = draw(story, seed);
  const kind = seed % 2 === 0 ? 'config' : 'secret';
  const broken = new Set<string>();
  const image = (name: string) =>
    name.includes('bad') || broken.has(name) ? { exitMs: 300, exitCode: 1 } : {};
  const mesh = releaseMesh(hosts, { image, seed });
  const host = mesh.hosts[0]!;
  function ship(images: string[]): void {
    const File = { Name: 'key' };
    const uses =
      kind === 'secret'
        ? { Secrets: [{ File, SecretName: 'key' }] }
        : { Configs: [{ File, ConfigName: 'key' }] };
    const specs = images.map((name) => ({ ...service(name, replicas), UpdateConfig: { Order } }));
    for (const spec of specs) Object.assign(spec.TaskTemplate.ContainerSpec, uses);
    release(mesh, host, specs);
    runFor(mesh, 70_000);
  }
  /** Returns the refusal, or an empty string. */
  function set(text: string): string {
    const file = { kind, name: 'key', bytes: new TextEncoder().encode(text), isFolder: false } as const;
    const answer = command(mesh, host, { command: 'setFile', file, stack: null });
    runFor(mesh, 70_000);
    return answer.result?.ok === false ? answer.result.failure.message : '';
  }
  function expectOneContent(): void {
    const mounted = mesh.hosts
      .flatMap(({ engine }) => running(engine).map(({ name }) => engine.containers.get(name)!))
      .flatMap(({ plan }) => plan.files ?? [])
      .map(({ version }) => version);
    expect([...new Set(mounted)]).toEqual([newestOf(stateOf(host).table, kind, 'key')?.id]);
  }
  function failReleases(): void {
    for (const tag of releases) ship(failing.map((name) => `${name}:${tag}`));
  }
  const must = (order: Command) => commandOk(mesh, host, order);
  set('first');
  ship(['broker:good', 'web:good', 'api:good']);
  return { mesh, failing, broken, set, must, failReleases, expectOneContent };
}

describe.each(SEEDS)('a shared file, with seed %i', (seed) => {
  it.each(['rollback', 'stop'])('changes for nobody until the advised %s', (way) => {
    const { set, must, failReleases, expectOneContent } = sharing(seed);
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

  it('can be corrected when its own change has failed', () => {
    const { mesh, failing, broken, set, expectOneContent } = sharing(seed);
    for (const name of failing) broken.add(`${name}:good`);
    expect(set('wrong')).toBe('');
    expect(infoOf(mesh, failing[0]!)?.update).toBe('paused');
    broken.clear();
    expect(set('right')).toBe('');
    expectOneContent();
  });
});
