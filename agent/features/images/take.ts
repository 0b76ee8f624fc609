import { PassThrough } from 'node:stream';
import { firstLineOf } from '../../base/system/error-text.ts';
import { createTrailerVerifier } from '../../between/bulk/trailer.ts';
import { resultOnlySession } from '../../drivers/engine/copy.ts';
import type { Engine, ExecSession } from '../../drivers/engine/engine.ts';
import { waitForStreamDrain } from '../../drivers/engine/writing.ts';
import { type ImageArchiveSanitizer, imageArchiveSanitizer } from './checked-archive.ts';

const UNCHECKED: ImageArchiveSanitizer = { add: (bytes) => [bytes], end: () => [] };

/**
 * Loads an image from an archive. An archive that comes over a call has a checksum trailer. The engine sees
 * the end of such an archive only if the checksum matches, and keeps nothing otherwise. With `id`, nothing
 * but that image is loaded.
 */
export function loadImageArchive(
  engine: Pick<Engine, 'hasImage' | 'loadImage'>,
  image: string,
  hasTrailer: boolean,
  id: string | null = null,
): ExecSession {
  const layers = new PassThrough();
  // The engine's answer says why it stopped reading.
  layers.on('error', () => undefined);
  const tail = createTrailerVerifier();
  const failure = engine
    .loadImage(image, layers)
    .then(
      async () =>
        (await engine.hasImage(image)) ? null : `the received archive does not contain image ${image}`,
      (error) => firstLineOf(layers.errored ?? error),
    )
    .catch(firstLineOf);
  // Otherwise a sender would wait for ever for an engine that has stopped reading.
  void failure.then(() => layers.destroy());
  const check = id === null ? UNCHECKED : imageArchiveSanitizer(image, id);
  function pass(next: () => Uint8Array[]): void {
    try {
      if (layers.writable) for (const piece of next()) layers.write(piece);
    } catch (error) {
      layers.destroy(new Error(firstLineOf(error)));
    }
  }
  return {
    ...resultOnlySession(failure),
    async write(bytes) {
      const data = hasTrailer ? tail.add(bytes) : bytes;
      pass(() => check.add(data));
      if (layers.writableNeedDrain) await waitForStreamDrain(layers);
    },
    endInput: () => {
      if (hasTrailer && !tail.isWhole())
        layers.destroy(new Error('the image was truncated or damaged in transit'));
      pass(check.end);
      if (layers.writable) layers.end();
    },
    close: () => layers.destroy(new Error('the connection was lost')),
  };
}
