/** Wraps an engine so that it gets images from other hosts if the core says that no registry has them. */

import type { EngineEvent } from '../../../protocol/base/engine.ts';
import { oneLineOf } from '../../base/system/error-text.ts';
import type { Count } from '../../drivers/engine/docker/pull.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import type { Images } from './open.ts';
import type { Transfers } from './transfers.ts';

/** `fetch` loads an image into the engine, or rejects with a one-line error. */
export function withMesh(
  engine: Engine,
  images: Images & Transfers,
  fetch: (image: string, count: Count) => Promise<void>,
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
