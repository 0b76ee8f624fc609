// Makes an image of a folder. `docker import` would compress the layer on each host, which takes seconds for
// a large program.
import { createHash } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Hosts, ok } from './bed.ts';
import { must } from './run.ts';

type Command = { Cmd: string[]; Env?: string[] } | { Entrypoint: string[] };

/** Gives all hosts an image whose only layer has the files of `folder`. */
export async function loadFolder(bed: Hosts, image: string, folder: string, config: Command): Promise<void> {
  const work = mkdtempSync(`${folder}-`);
  const layer = join(work, 'layer.tar');
  await must(['tar', '-cf', layer, '-C', folder, '.']);
  const digest = createHash('sha256').update(readFileSync(layer)).digest('hex');
  const created = new Date().toISOString();
  const description = {
    created,
    os: 'linux',
    architecture: process.arch === 'x64' ? 'amd64' : process.arch,
    config,
    rootfs: { type: 'layers', diff_ids: [`sha256:${digest}`] },
    history: [{ created }],
  };
  writeFileSync(join(work, 'config.json'), JSON.stringify(description));
  const tag = /:[^/]+$/.test(image) ? image : `${image}:latest`;
  const manifest = [{ Config: 'config.json', RepoTags: [tag], Layers: ['layer.tar'] }];
  writeFileSync(join(work, 'manifest.json'), JSON.stringify(manifest));
  const archive = join(work, 'image.tar');
  await must(['tar', '-cf', archive, '-C', work, 'manifest.json', 'config.json', 'layer.tar']);
  const load = async (index: number) => ok(await bed.docker(index, 'load', '--quiet', '--input', archive));
  await Promise.all(bed.hosts().map(({ index }) => load(index)));
  rmSync(work, { recursive: true });
}
