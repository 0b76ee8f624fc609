/**
 * Each task sees the content of its read-only project path, or the path is unchanged since the last deploy,
 * or the status says so. After a rollback it sees the files of that version (rule D6). `SEEDS=100` tries more
 * sequences.
 */

import { expect, it } from 'vitest';
import type { DeployCommand } from '../../protocol/base/input.ts';
import { hash32 } from '../../protocol/base/random.ts';
import { reportLastingLoad } from '../../sim/mesh/loads.ts';
import { addHost, runFor } from '../../sim/mesh/mesh.ts';
import { pathsMesh } from '../unit/mesh/reconcile/project-paths.ts';

const STEPS = [
  'up',
  'up',
  'deploy',
  'edit',
  'edit',
  'replace',
  'delete',
  'rollback',
  'rollback',
  'join',
] as const;
const seeds = Array.from({ length: Number(process.env['SEEDS'] ?? 6) }, (_, at) => at + 1);

it.each(seeds)('no task sees outdated files in silence: seed %i', (seed) => {
  const draw = (what: string, bound: number): number => hash32(`${seed} ${what}`) % bound;
  const replicas = 1 + draw('replicas', 3);
  const shop = pathsMesh(1 + draw('hosts', 2), replicas, seed % 2 === 0);
  const steps = Array.from(
    { length: 14 },
    (_, at) => STEPS[draw(`step ${at}`, at === 0 ? 3 : STEPS.length)]!,
  );
  let last = { way: '', text: '' };
  for (const [at, step] of steps.entries()) {
    const story = steps.slice(0, at + 1).join(', ');
    if (step === 'join') addHost(shop.mesh);
    else if (step === 'rollback') {
      if (last.text === 'first') continue;
      shop.order({ command: 'rollback', service: 'shop_web', monitorMs: 0 });
      if (shop.released() !== last.text)
        expect(new Set(shop.seen()), story).toEqual(new Set([shop.released()]));
    } else if (step === 'up' || step === 'deploy') {
      if (shop.onDisk() === undefined) continue;
      shop.order(shop.release(step));
      last = { way: step, text: shop.released() };
      expect(new Set(shop.seen()), story).toEqual(new Set([shop.onDisk()]));
    } else shop.change(step, `text ${at}`);

    const real = shop.onDisk();
    const isOutdated = real !== undefined && real !== last.text && shop.seen().some((text) => text !== real);
    expect(shop.told(), story).toEqual(isOutdated ? [last.way === 'up' ? 'problem' : 'risk'] : []);
    expect(shop.seen(), story).toHaveLength(replicas);
    expect(shop.seen(), story).not.toContain('empty');
  }
});

it.each(seeds)('one replica gets the real path in spite of load, and the others spread: seed %i', (seed) => {
  const hosts = 2 + (seed % 2);
  const replicas = 1 + (hash32(`${seed} replicas`) % hosts);
  const shop = pathsMesh(hosts, replicas);
  reportLastingLoad(shop.mesh.hosts[0]!, { cpuMille: 600, memoryMille: 600 });
  shop.change('edit', 'loaded');
  for (const text of ['second', 'third']) {
    shop.order(shop.release('up'));
    shop.change('edit', text);
    expect(shop.seen().filter((seen) => seen === text)).toHaveLength(1);
  }
});

it('a new host takes no single replica away from its real path', () => {
  const shop = pathsMesh(1);
  for (const name of ['a', 'b', 'c']) {
    const release = shop.release('up', 'first', `shop_${name}`) as DeployCommand;
    release.services[0]!.TaskTemplate.ContainerSpec.Args = [name];
    shop.order(release);
  }
  addHost(shop.mesh);
  runFor(shop.mesh, 900_000);
  shop.change('edit', 'second');
  expect(shop.seen()).toEqual(['second', 'second', 'second']);
});
