// A host loses power.
import type { Step } from '../step.ts';

export default {
  by: 'world',
  on: 'host',
  play: ({ bed, host }) => bed.kill(host.index),
  end: ({ bed, host }) => bed.raise(host.index),
} satisfies Step;
