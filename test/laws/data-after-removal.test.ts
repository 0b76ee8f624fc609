/**
 * A service that is renamed, or removed and deployed again, leaves the data that it wrote last only after
 * shoal has named that data (rule D20). The oracle is what the containers mount.
 */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import type { Command } from '../../protocol/base/input.ts';
import { command, type Mesh, runFor } from '../../sim/mesh/mesh.ts';
import { ofKind, told } from '../unit/mesh/findings.ts';
import { releaseMesh } from '../unit/mesh/releases.ts';
import { service } from '../unit/mesh/whole/stack.ts';
import { SEEDS } from './projects.ts';
import { CASES, db, deploy, failedSwitch, homeOf, image, mountedIn, said } from './switches.ts';

const named = (name: string, source: string, tag = 'mended'): ServiceSpec =>
  db(tag, source, { Name: `s_${name}` });

const prune = (mesh: Mesh, services: ServiceSpec[], isConfirmed = false): string =>
  said(mesh, {
    command: 'deploy',
    stack: 's',
    services,
    prune: true,
    confirm: isConfirmed ? 'all' : undefined,
  });

const REMOVALS: Command[] = [
  { command: 'removeStack', stack: 's' },
  { command: 'removeServices', services: ['s_db'] },
  { command: 'deploy', stack: 's', services: [service('web:1')], prune: true },
];

it.each(CASES)('after a switch that %s, a rename needs a stop first, with seed %i', async (fault, seed) => {
  const { mesh, old, next, about } = await failedSwitch(fault, seed);
  for (const source of ['empty', next]) {
    const answer = prune(mesh, [named('store', source)]);
    expect(mountedIn(mesh), about).toEqual([old]);
    expect(answer, about).toMatch(ofKind('other-folder', old));
  }
  said(mesh, { command: 'stop', names: ['s_db'] });
  const answer = prune(mesh, [named('store', next)]);
  expect(answer, about).toMatch(ofKind('swapped-volume', next, old));
  expect(answer, about).toMatch(ofKind('kept-data', old));
  expect(mountedIn(mesh), about).toEqual([next]);
});

it.each(CASES)(
  'after a switch that %s and a removal, the data is named, with seed %i',
  async (fault, seed) => {
    const { mesh, old, next, rollsBack: isRenamed, about } = await failedSwitch(fault, seed);
    const removal = command(mesh, mesh.hosts[0]!, REMOVALS[seed % REMOVALS.length]!);
    runFor(mesh, 15_000);
    expect.soft(JSON.stringify(removal.result), about).toMatch(RegExp(`[" ]${old}\\b`));
    expect(told(removal.result), about).not.toMatch(ofKind('kept-data', next));
    const answer = deploy(mesh, [named(isRenamed ? 'store' : 'db', next)]);
    expect(answer, about).toMatch(ofKind('swapped-volume', next, old));
  },
);

it.each(CASES)(
  'after a switch that %s, a rename may keep the data in use, with seed %i',
  async (fault, seed) => {
    const { mesh, old, about } = await failedSwitch(fault, seed);
    expect(prune(mesh, [named('store', old)]), about).not.toMatch(/other-folder/);
    expect(mountedIn(mesh), about).toEqual([old]);
  },
);

it('a confirmed rename may go back to an earlier volume, and hears of the later one', () => {
  const mesh = releaseMesh(1, { image });
  mesh.hosts[0]!.engine.volumes.set('new', 0);
  for (const source of ['old', 'new']) deploy(mesh, [named('db', source)]);
  expect(prune(mesh, [named('store', 'old')], true)).toMatch(ofKind('swapped-volume', 'old', 'new'));
  expect(mountedIn(mesh)).toEqual(['old']);
});

it('two new services may take over both volumes of a failed switch', async () => {
  const { mesh, old, next } = await failedSwitch('crashes', 1);
  expect(prune(mesh, [named('a', old), named('b', next)])).not.toMatch(/other-folder/);
  expect(mountedIn(mesh).sort()).toEqual([next, old].sort());
});

it('a service that only reads the data in use does not take it over', async () => {
  const { mesh, old, next } = await failedSwitch('crashes', 1);
  const reader = named('dump', old);
  Object.assign((reader.TaskTemplate.ContainerSpec.Mounts as object[])[0]!, { ReadOnly: true });
  expect(prune(mesh, [named('store', next), reader])).toContain(`or keep ${old} mounted`);
});

it('a rename follows its advice while both volumes may have the latest writes', () => {
  const mesh = releaseMesh(1, { image });
  mesh.hosts[0]!.engine.volumes.set('new', 0);
  deploy(mesh, [named('db', 'old')]);
  said(mesh, { command: 'stop', names: ['s_db'] });
  deploy(mesh, [named('db', 'new', 'crashes')]);
  expect(prune(mesh, [named('store', 'new')])).toContain('or keep old mounted');
  expect(prune(mesh, [named('store', 'old')], true)).toMatch(ofKind('swapped-volume', 'old', 'new'));
  expect(mountedIn(mesh)).toEqual(['old']);
});

const RETURNING = SEEDS.flatMap((seed) =>
  ['/a/data', '/b/data', '/b/other', '/a/data4'].map((path, at) => [path, seed * 4 + at] as const),
);

it.each(RETURNING)('after earlier switches, a deploy of %s hears of the last, with seed %i', (path, seed) => {
  const mesh = releaseMesh(1, { image, seed });
  deploy(mesh, [named('db', '/a/data')]);
  if (seed % 4 < 2) said(mesh, REMOVALS[0]!);
  const name = seed % 2 === 1 ? 'store' : 'db';
  expect(prune(mesh, [named(name, '/a/data')])).not.toMatch(/other-folder|swapped-volume|empty-start/);
  homeOf(mesh, '/a/data').engine.volumes.set('/a/data4', 0);
  deploy(mesh, [named(name, '/a/data4')]);
  expect(mountedIn(mesh)).toEqual(['/a/data4']);
  said(mesh, REMOVALS[seed % 3 === 0 ? 2 : 0]!);
  const checkout = { [path]: `.${path.slice(2)}` };
  const answer = said(mesh, { command: 'deploy', stack: 's', services: [named('db', path)], checkout });
  if (path === '/a/data4') expect(answer).toBe('');
  else expect(answer).toMatch(/in \/a\/data4/);
  expect(answer).not.toMatch(/in \/a\/data\b/);
});

it('two services of one image, and another program, hear nothing of the data of the others', () => {
  const mesh = releaseMesh(1, { image });
  const both = [named('a', '/srv/a'), named('b', '/srv/b')];
  deploy(mesh, both);
  said(mesh, REMOVALS[0]!);
  expect(deploy(mesh, [...both, named('c', '/srv/c')])).toBe('');
  expect(prune(mesh, both)).not.toMatch(/swapped-volume/);
  const cache = named('cache', '/srv/cache');
  cache.TaskTemplate.ContainerSpec.Image = 'cache:1';
  expect(deploy(mesh, [...both, cache])).toBe('');
});
