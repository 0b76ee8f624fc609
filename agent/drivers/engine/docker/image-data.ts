/** Saves and loads images as archives, like `docker save` and `docker load`. */
import type { Readable } from 'node:stream';
import { tryOr } from '../../../../protocol/base/failures/try-or.ts';
import {
  createArchiveIndex,
  layerChainKeys,
  MAX_LAYER_CHAINS,
} from '../../../../protocol/base/formats/image-archive.ts';
import { oneLine } from '../../../base/system/error-text.ts';
import { MAX_TIMER_MS } from '../../../base/waiting.ts';
import type { Engine } from '../contract.ts';
import type { EngineTiming } from '../timing.ts';
import { type DockerApi, DockerFailed, getField, stringField } from './connection.ts';
import { inspectImage, isImageReference } from './image.ts';

export const dockerImageMethods = (
  connection: DockerApi,
  { callMs, measureMs }: EngineTiming,
): Pick<Engine, 'hasImage' | 'saveImage' | 'loadImage' | 'imageLayers' | 'layerChains'> => ({
  hasImage: (image) => hasImage(connection, image, callMs),
  saveImage: (image, signal) => saveImage(connection, image, signal),
  loadImage: (image, data) => loadImage(connection, image, data, measureMs),
  imageLayers: (image) => imageLayers(connection, image, callMs),
  layerChains: () => layerChains(connection, callMs).catch(() => []),
});

export async function hasImage(connection: DockerApi, image: string, ms: number): Promise<boolean> {
  if (!isImageReference(image)) throw new DockerFailed(`"${image}" is not a valid image reference`);
  return (await inspectImage(connection, image, ms)) !== null;
}

async function imageLayers(connection: DockerApi, image: string, ms: number): Promise<string[]> {
  const found = await connection.call(`show image ${image}`, ms, (docker) =>
    docker.getImage(image).inspect(),
  );
  const layers = getField(getField(found, 'RootFS'), 'Layers');
  return Array.isArray(layers) ? layers : [];
}

/**
 * Most images whose layers are listed. The newest come first, since the next build most likely shares their
 * layers.
 */
const MAX_IMAGES = 200;

async function layerChains(connection: DockerApi, ms: number): Promise<string[]> {
  const listed = await connection.call<{ Id: string; Created: number }[]>('list images', ms, (docker) =>
    docker.listImages(),
  );
  const chains = new Set<string>();
  const until = performance.now() + ms;
  for (const { Id } of listed.sort((a, b) => b.Created - a.Created).slice(0, MAX_IMAGES)) {
    if (performance.now() > until) break;
    // The image may have been removed meanwhile.
    for (const key of layerChainKeys(await imageLayers(connection, Id, ms).catch(() => []))) chains.add(key);
  }
  return [...chains].slice(0, MAX_LAYER_CHAINS);
}

function saveImage(
  connection: DockerApi,
  images: string | string[],
  signal: AbortSignal,
): Promise<AsyncIterable<Uint8Array>> {
  const [first = '', ...others] = [images].flat();
  const what = `save image ${first}`;
  if (others.length === 0)
    return connection.open(what, MAX_TIMER_MS, signal, (docker) => docker.getImage(first).get());
  const names = new URLSearchParams([first, ...others].map((name): [string, string] => ['names', name]));
  return connection.open(what, MAX_TIMER_MS, signal, { path: `/images/get?${names}` });
}

/**
 * The containerd image store accepts an archive that lacks layers. Such an image is removed again, since it
 * cannot run or be passed on.
 */
async function loadImage(connection: DockerApi, image: string, data: Readable, ms: number): Promise<void> {
  const info = await connection.call('return its system info', ms, (docker) => docker.info());
  const said = await loadArchive(connection, data);
  if (!String(getField(info, 'DriverStatus')).includes('io.containerd.snapshotter')) return;
  if (!(await hasImage(connection, image, ms))) return;
  try {
    const unpacking = /Error unpacking image.*?(?=\\n|$)/m.exec(said)?.[0];
    if (unpacking) throw new DockerFailed(oneLine(unpacking));
    await expectAllLayers(connection, image);
  } catch (error) {
    await connection.call(`remove image ${image}`, ms, (docker) => docker.getImage(image).remove());
    throw error;
  }
}

/** Reads the whole archive, because `docker image inspect` lists no layers of an incomplete image. */
async function expectAllLayers(connection: DockerApi, image: string): Promise<void> {
  const contents = createArchiveIndex();
  for await (const bytes of await saveImage(connection, image, new AbortController().signal))
    contents.add(bytes);
  if (!contents.has('manifest.json') || !contents.layerFiles().every(contents.has))
    throw new DockerFailed(`the data is missing layers of image ${image}`);
}

/**
 * Loads an archive and returns the engine's output, one JSON text a line. The engine answers with status 200
 * and reports errors only in that output.
 */
async function loadArchive(connection: DockerApi, data: Readable): Promise<string> {
  const over = new AbortController();
  if (data.errored) throw data.errored;
  data.once('error', () => over.abort());
  const answer = await connection.open('load an image', MAX_TIMER_MS, over.signal, (docker) =>
    docker.loadImage(data, { quiet: '1' }),
  );
  let said = '';
  for await (const bytes of answer) said = (said + String(bytes)).slice(-10_000);
  const failed = said.split('\n').map(errorIn).find(Boolean);
  if (failed) throw new DockerFailed(oneLine(failed));
  return said;
}

function errorIn(line: string): string | undefined {
  const said: unknown = tryOr(null, () => JSON.parse(line));
  return stringField(getField(said, 'errorDetail'), 'message') ?? stringField(said, 'error');
}
