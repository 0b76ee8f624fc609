// Keeps the layers of the stand-in images, made once per machine, and loads images into engines.
import { createHash } from 'node:crypto';
import {
  createReadStream,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { messageOf, must } from '../run.ts';
import { BEDS_DIR } from '../state.ts';
import { makeLayer } from './layer.ts';
import { APPS, type App, BASE, type Recipe } from './recipes.ts';

const CACHE = join(BEDS_DIR, '.apps');
const ENV = ['PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin', 'LANG=C.UTF-8'];

/** A layer that is kept: its archive, and the digest of that. */
interface Layer {
  archive: string;
  digest: string;
}

/** An emulated machine takes minutes. */
const LOAD_MS = 900_000;

/**
 * Gives each engine the images of `apps`, with the same ids everywhere. Layers that are not kept yet are made
 * first.
 */
export async function loadApps(apps: readonly App[], dockerSockets: readonly string[]): Promise<void> {
  const base = await layerOf('base', BASE);
  const layers = await Promise.all(apps.map((app) => layerOf(folderOf(app), APPS[app], base)));
  const work = mkdtempSync(join(CACHE, 'load-'));
  try {
    // tar stores a second name of a file as a hard link, which Docker does not read, so each layer has one.
    const archives = new Map([base, ...layers].map((layer) => [fileOf(layer), layer.archive]));
    for (const [file, archive] of archives) symlinkSync(archive, join(work, file));
    const manifest = apps.map((app, at) => {
      const own = [base, layers[at]!];
      writeFileSync(join(work, `${app}.json`), configOf(app, own));
      return { Config: `${app}.json`, RepoTags: APPS[app].tags, Layers: own.map(fileOf) };
    });
    writeFileSync(join(work, 'manifest.json'), JSON.stringify(manifest));
    const script = 'tar -c --dereference -C "$0" . | docker --host "unix://$1" load --quiet';
    await Promise.all(
      dockerSockets.map((socket) => must(['sh', '-c', script, work, socket], { timeoutMs: LOAD_MS })),
    );
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

const fileOf = ({ digest }: Layer): string => `${digest.replace(':', '-')}.tar`;

function folderOf(app: App): string {
  const image = APPS[app];
  return 'filesOf' in image ? image.filesOf : app;
}

function configOf(app: App, layers: Layer[]): string {
  const { config } = APPS[app];
  const created = '2024-01-01T00:00:00Z';
  return JSON.stringify({
    created,
    os: 'linux',
    architecture: process.arch === 'x64' ? 'amd64' : process.arch,
    config: { ...config, Env: [...ENV, ...('Env' in config ? config.Env : [])] },
    rootfs: { type: 'layers', diff_ids: layers.map(({ digest }) => digest) },
    history: layers.map(() => ({ created })),
  });
}

/**
 * Returns the layer of a recipe. A changed recipe or script gives another folder, so the layer is made again.
 */
async function layerOf(name: string, recipe: Recipe, below?: Layer): Promise<Layer> {
  const scripts = join(import.meta.dirname, name);
  const hash = createHash('sha256').update(`${recipe.packages} ${recipe.whole} ${below?.digest}`);
  for (const file of [...readdirSync(scripts), '../layer.ts']) hash.update(readFileSync(join(scripts, file)));
  const folder = join(CACHE, `${name}-${hash.digest('hex').slice(0, 16)}`);
  if (!existsSync(folder)) {
    mkdirSync(CACHE, { recursive: true });
    const work = mkdtempSync(join(CACHE, 'make-'));
    try {
      await makeLayer(work, recipe, scripts, below?.archive);
      await keep(work, folder);
    } catch (error) {
      // Another run may have been faster.
      if (!existsSync(folder))
        throw new Error(`cannot make the image layer ${name}: ${messageOf(error)}`, { cause: error });
    } finally {
      rmSync(work, { recursive: true, force: true });
    }
  }
  return { archive: join(folder, 'layer.tar'), digest: readFileSync(join(folder, 'digest'), 'utf8') };
}

/** Publishes a layer with its digest in one rename. */
async function keep(work: string, folder: string): Promise<void> {
  const made = join(work, 'made');
  mkdirSync(made);
  renameSync(join(work, 'layer.tar'), join(made, 'layer.tar'));
  const hash = createHash('sha256');
  await pipeline(createReadStream(join(made, 'layer.tar')), hash);
  writeFileSync(join(made, 'digest'), `sha256:${hash.digest('hex')}`);
  renameSync(made, folder);
}
