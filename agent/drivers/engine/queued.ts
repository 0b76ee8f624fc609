/**
 * Wraps an engine so that operations wait for its start. A joining host asks earlier, when nothing listens
 * for the answers.
 */
import type { EngineOp } from '../../../protocol/base/engine.ts';
import type { Engine } from './contract.ts';

export function queuedUntilStart<E extends Engine>(engine: E): E {
  const queue: EngineOp[] = [];
  let isStarted = false;
  const start: Engine['start'] = (report) => {
    engine.start(report);
    isStarted = true;
    for (const op of queue.splice(0)) engine.perform(op);
  };
  return { ...engine, start, perform: (op) => (isStarted ? engine.perform(op) : void queue.push(op)) };
}
