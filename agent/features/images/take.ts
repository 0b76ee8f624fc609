import { PassThrough } from 'node:stream';
import { firstLineOf } from '../../base/system/error-text.ts';
import { startTail } from '../../between/bulk/trailer.ts';
import { resultOf } from '../../drivers/engine/copy.ts';
import type { Engine, ExecSession } from '../../drivers/engine/engine.ts';
import { roomIn } from '../../drivers/engine/writing.ts';

/**
 * Loads an image from an archive. An archive that comes over a call has a checksum trailer. The engine sees the end of
 * such an archive only if the checksum matches, and keeps nothing otherwise.
 */
export function takeImage(
  engine: Pick<Engine, 'hasImage' | 'loadImage'>,
  image: string,
  hasTrailer: boolean,
): ExecSession {
  const layers = new PassThrough();
  // The engine's answer says why it stopped reading.
  layers.on('error', () => undefined);
  const tail = startTail();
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
  return {
    ...resultOf(failure),
    async write(bytes) {
      const data = hasTrailer ? tail.add(bytes) : bytes;
      if (layers.writable && !layers.write(data)) await roomIn(layers);
    },
    endInput: () => {
      if (!hasTrailer || tail.isWhole()) layers.end();
      else layers.destroy(new Error('the image was truncated or damaged in transit'));
    },
    close: () => layers.destroy(new Error('the connection was lost')),
  };
}
