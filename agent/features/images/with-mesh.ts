/** Wraps an engine so that it gets images from other hosts if the core says that no registry has them. */

import type { EngineEvent } from '../../../protocol/base/engine.ts';
import { oneLineOf } from '../../base/system/error-text.ts';
import type { OnImageProgress } from '../../drivers/engine/docker/pull.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import type { ImageManager } from './open.ts';
import type { ImageTransfers } from './transfers.ts';

/** `fetch` loads an image into the engine, or rejects with a one-line error. */
export function withMeshImages(
  engine: Engine,
  images: ImageManager & ImageTransfers,
  fetch: (image: string, count: OnImageProgress) => Promise<void>,
): Engine {
  let report: (event: EngineEvent) => void = () => undefined;
  const underWay = new Set<string>();
  const hasImage = async (image: string): Promise<boolean> =>
    (await engine.hasImage(image)) || images.nameAgain(image);

  async function bring(image: string): Promise<void> {
    // The core repeats a pull that takes long.
    if (underWay.has(image)) return;
    underWay.add(image);
    try {
      if (!(await hasImage(image))) await images.track(image, (count) => fetch(image, count));
      engine.perform({ op: 'pull', image, policy: 'never' });
    } catch (error) {
      report({ event: 'pullFailed', image, reason: oneLineOf(error) });
    }
    underWay.delete(image);
  }

  return {
    ...engine,
    hasImage,
    loadImage: (image, data) => images.watch(image, 'built', () => engine.loadImage(image, data)),
    start(listener) {
      report = listener;
      engine.start(listener);
    },
    perform(op) {
      if (op.op === 'pull' && op.policy === 'mesh') void bring(op.image);
      else engine.perform(op);
    },
  };
}
