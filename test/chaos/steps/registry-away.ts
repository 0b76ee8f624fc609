// The registry refuses connections. Each round ends with its start.
import type { Step } from '../step.ts';

export default {
  by: 'world',
  on: 'mesh',
  takes: ['hosts'],
  play: ({ registry }) => registry.stop(),
} satisfies Step;
