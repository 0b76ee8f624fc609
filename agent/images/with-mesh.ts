/** Wraps an engine so that it gets images from other hosts if the core says that no registry has them. */
import type { EngineEvent } from '../../protocol/engine.ts';
import type { Engine } from '../engine/engine.ts';
import { oneLineOf } from '../error-text.ts';

/** `fetch` loads an image into the engine, or rejects with one line. */
export function withMesh(engine: Engine, fetch: (image: string) => Promise<void>): Engine {
  let report: (event: EngineEvent) => void = () => undefined;

  async function bring(image: string): Promise<void> {
    try {
      if (!(await engine.hasImage(image))) await fetch(image);
      engine.perform({ op: 'pull', image, policy: 'never' });
    } catch (error) {
      report({ event: 'pullFailed', image, reason: oneLineOf(error) });
    }
  }

  return {
    ...engine,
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
