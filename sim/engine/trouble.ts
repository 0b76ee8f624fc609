/** Faults of a simulated container engine. */
import type { EngineOp } from '../../protocol/base/engine.ts';

/**
 * The answer that is lost: to `create`, to `start`, or to `start` and every later call about the container.
 */
export type LostAnswer = 'create' | 'start' | 'start and all after it';

/** The present faults of the engine and its registry. */
export interface Trouble {
  /** the engine answers nothing; it does the calls when this ends */
  hangs: boolean;
  /** work for the moment when the engine is back */
  waiting: (() => void)[];
  /** names of containers that changed meanwhile */
  unseen: string[];
  /** share of calls that fail with a server error and change nothing */
  failing: number;
  /**
   * share of starts that succeed although an answer is lost; `lostAnswers` lists which answers may be lost
   */
  timingOut: number;
  lostAnswers: LostAnswer[];
  /** share of starts that find their name taken by a container which is not ours */
  nameTaken: number;
  /** the engine sends no events; an inventory follows when this ends */
  losesEvents: boolean;
  /** picks operations that are neither done nor answered */
  ignores?: (op: EngineOp) => boolean;
  registryDown: boolean;
  /** how many times longer pulls take */
  pullFactor: number;
}

export const noTrouble = (): Trouble => ({
  hangs: false,
  waiting: [],
  unseen: [],
  failing: 0,
  timingOut: 0,
  lostAnswers: ['create', 'start', 'start and all after it'],
  nameTaken: 0,
  losesEvents: false,
  registryDown: false,
  pullFactor: 1,
});
