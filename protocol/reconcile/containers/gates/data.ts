import { dataElsewhere } from '../../../auction/candidates/candidates.ts';
import type { Gate } from './gate.ts';

/** Gives the task up if its volume was created on another host while the image was pulled. */
export const data: Gate = (state, { work, claim }) => {
  const text = dataElsewhere(state, state.self, work.slot);
  return claim && text !== null ? { release: { kind: 'refused', text } } : 'go';
};
