// dockerd ends, in order or killed, and starts again.
import type { Step } from '../step.ts';

export default {
  by: 'world',
  on: 'host',
  effect: 'silence',
  play: ({ bed, host, pick }) => bed.stopEngine(host.index, pick(['SIGTERM', 'SIGKILL'] as const)),
  end: ({ bed, host }) => bed.startEngine(host.index),
} satisfies Step;
