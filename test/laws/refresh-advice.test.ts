/** Advice to refresh a copy pairs it with the volume that has the same replica's data (rules D20, D44). */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { volumeSources } from '../../protocol/model/volumes/of-slot.ts';
import { releaseMesh } from '../unit/mesh/releases.ts';
import { db, deploy, image, onFileServer, TWO_REPLICAS } from './switches.ts';

/** Deploys the files in turn, and returns the last answer. The host gets the `copies` after the first one. */
function lastAnswer([first, ...later]: ServiceSpec[], copies: string[]): string | undefined {
  const mesh = releaseMesh(1, { image });
  // Replicas that have their own volumes keep them (rule D9).
  for (const source of volumeSources(first!))
    for (const volume of [source, `${source}.2`]) mesh.hosts[0]!.engine.volumes.set(volume, 0);
  deploy(mesh, [first!]);
  for (const volume of copies) mesh.hosts[0]!.engine.volumes.set(volume, 0);
  return later.map((spec) => deploy(mesh, [spec])).at(-1);
}

function mounting(tag: string, mounts: Record<string, string>): ServiceSpec {
  const spec = db(tag, 'unused', TWO_REPLICAS);
  const Mounts = Object.entries(mounts).map(([Source, Target]) => ({ Type: 'volume', Source, Target }));
  Object.assign(spec.TaskTemplate.ContainerSpec, { Mounts });
  return spec;
}

const OLD = db('good', 'old', TWO_REPLICAS);

it('a replica that never had the later volume keeps its data', () => {
  expect(lastAnswer([OLD, db('good', 'new'), OLD], ['new'])).toContain('bring old up to date from new, then');
});

it('replicas that have shared a file server get their data from there', () => {
  const shared = onFileServer(db('good', 'new', TWO_REPLICAS));
  expect(lastAnswer([OLD, shared, OLD], [])).toContain('bring old, old.2 up to date from new, then');
});

it('a volume that was mounted at another path is not the original', () => {
  const files = [
    mounting('good', { cache: '/cache', old: '/data' }),
    mounting('crashes', { new: '/data' }),
    mounting('2', { new: '/data' }),
  ];
  expect(lastAnswer(files, ['new', 'new.2'])).toContain(
    'bring new, new.2 up to date from old, old.2, replica',
  );
});

it('two copies keep their originals if the file changes their order', () => {
  const files = [
    mounting('good', { a: '/a', b: '/b' }),
    mounting('crashes', { newb: '/b', newa: '/a' }),
    mounting('2', { newb: '/b', newa: '/a' }),
  ];
  const answer = lastAnswer(files, ['newa', 'newa.2', 'newb', 'newb.2']);
  expect(answer).toContain('newa, newa.2 up to date from a, a.2,');
  expect(answer).toContain('newb, newb.2 up to date from b, b.2,');
});

it.each([
  ['has left', [db('good', 'new', TWO_REPLICAS), OLD], 'old'],
  ['has failed on', [db('crashes', 'new', TWO_REPLICAS), db('2', 'new', TWO_REPLICAS)], 'new'],
])('a host that would refuse a task is named before the stop, for a copy that it %s', (_, files, copy) => {
  const limited = structuredClone(files[1]!);
  limited.TaskTemplate.Resources = { Reservations: { MemoryBytes: 2 ** 50 } };
  const answer = lastAnswer([OLD, files[0]!, limited], ['new', 'new.2']);
  expect(answer).toMatch(new RegExp(`h1 can run the new version on ${copy}.*memory.*shoal stop`));
});
