import { whyDataElsewhere } from '../../../auction/candidates/candidates.ts';
import type { StartGate } from './gate.ts';

/** Gives the task up if its volume was created on another host while the image was pulled. */
export const dataHomeGate: StartGate = (state, { work, claim }) => {
  const text = whyDataElsewhere(state, state.self, work.slot);
  return claim && text !== null ? { release: { kind: 'refused', text } } : 'go';
};
