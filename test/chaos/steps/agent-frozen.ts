// An agent hangs.
import type { Step } from '../step.ts';

export default {
  by: 'world',
  on: 'host',
  effect: 'silence',
  play: async ({ bed, host }) => bed.freeze(host.index),
  end: async ({ bed, host }) => bed.thaw(host.index),
} satisfies Step;
