import { countSharedLayers, sharedLayerFilter } from '../../../protocol/base/formats/image-archive.ts';
import { createTrailerBuilder } from '../../between/bulk/trailer.ts';
import { OUTPUT_ONLY_SESSION } from '../../drivers/engine/copy.ts';
import type { Engine, ExecOutput, ExecSession } from '../../drivers/engine/engine.ts';

/**
 * Yields the archive of an image without the layers in the receiver's `chains`.
 * Docker before 25 needs twice the image's size in its temporary folder for this.
 */
export async function* imageArchive(
  engine: Pick<Engine, 'imageLayers' | 'saveImage'>,
  image: string,
  chains: readonly string[],
  over: AbortSignal,
): AsyncIterable<Uint8Array> {
  const layers = await engine.imageLayers(image);
  const filter = sharedLayerFilter(layers, countSharedLayers(layers, chains));
  const save = () => engine.saveImage(image, over);
  for await (const bytes of await save())
    for (const piece of filter(bytes))
      if (piece instanceof Uint8Array) yield piece;
      else for await (const again of await save()) piece.add(again);
}

/**
 * Streams the result of `imageArchive` with a trailer, for `loadImageArchive`. Rejects with a one-line error
 * if this host does not have the image.
 */
export async function sendImageArchive(
  engine: Engine,
  image: string,
  chains: readonly string[] = [],
): Promise<ExecSession> {
  if (!(await engine.hasImage(image))) throw new Error(`this host has no image ${image}`);
  const over = new AbortController();
  async function* output(): AsyncIterable<ExecOutput> {
    const sum = createTrailerBuilder();
    for await (const bytes of imageArchive(engine, image, chains, over.signal)) {
      sum.add(bytes);
      yield { stream: 'stdout', bytes };
    }
    yield { stream: 'stdout', bytes: sum.trailer() };
  }
  return { ...OUTPUT_ONLY_SESSION, output: output(), close: () => over.abort() };
}
