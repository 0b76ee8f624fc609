/**
 * A built image from a worker is checked against its id (rule N20). `long/images/layers.test.ts` gives such
 * archives to real engines.
 */
import { createHash } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { pack } from 'tar-stream';
import { expect, it } from 'vitest';
import { imageArchiveSanitizer } from '../../agent/features/images/checked-archive.ts';
import { imageSourceHosts } from '../../agent/features/images/fetch.ts';
import { deploy, serviceSpec, stateOf } from '../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from './mesh/scenario.ts';

it.each([
  ['h2', 'h3'],
  ['h3', 'h2'],
])('the worker %s is asked last, and must prove the id', (worker, operator) => {
  const mesh = readyMesh(3, { workers: [worker] });
  const ContainerSpec = { Image: 'web:1', Labels: { 'shoal.built': 'sha256:1' } };
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 1, { TaskTemplate: { ContainerSpec } }));
  expect(imageSourceHosts(stateOf(hostOf(mesh, 1)), 'web:1')).toMatchObject([
    { name: operator, id: null },
    { name: worker, id: 'sha256:1' },
  ]);
});

const digestOf = (text: string): string => `sha256:${createHash('sha256').update(text).digest('hex')}`;
const pathOf = (text: string): string => `blobs/${digestOf(text).replace(':', '/')}`;
const configOf = (author: string): string =>
  JSON.stringify({ author, rootfs: { diff_ids: [digestOf('layer')] } });
const CONFIG = configOf('build');
const MANIFEST = JSON.stringify({ config: { digest: digestOf(CONFIG) } });
const INDEX = JSON.stringify({ manifests: [{ digest: digestOf(MANIFEST) }] });

/** Checks an archive that has all files of the build, but loads `config` under a further name. */
async function checked(id: string, config: string, pieceBytes: number): Promise<string> {
  const tar = pack();
  const add = (name: string, text: string) =>
    new Promise((resolve) => tar.entry({ name, size: text.length, mode: 0o644 }, resolve).end(text));
  for (const text of ['layer', CONFIG, MANIFEST, INDEX, config]) await add(pathOf(text), text);
  const listed = { Config: pathOf(config), RepoTags: ['web:1', 'other:1'], Layers: [pathOf('layer')] };
  await add('manifest.json', JSON.stringify([listed]));
  tar.finalize();
  const bytes = await buffer(tar);
  const check = imageArchiveSanitizer('web:1', id);
  const pieces: Uint8Array[] = [];
  for (let at = 0; at < bytes.length; at += pieceBytes)
    pieces.push(...check.add(bytes.subarray(at, at + pieceBytes)));
  return Buffer.concat([...pieces, ...check.end()]).toString();
}

it.each(Object.entries({ CONFIG, MANIFEST, INDEX }))(
  'the id of its %s admits one image under one name',
  async (_what, root) => {
    for (const pieceBytes of [7, 512, 100_000]) {
      const archive = await checked(digestOf(root), CONFIG, pieceBytes);
      expect(archive).toContain('"RepoTags":["web:1"]');
      expect(archive).not.toContain('other:1');
      await expect(checked(digestOf(root), configOf('other'), pieceBytes)).rejects.toThrow(
        'does not match the id',
      );
    }
  },
);
