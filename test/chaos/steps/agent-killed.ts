// An agent is killed.

import type { Step } from '../step.ts';
import { launchOf } from '../world.ts';

export default {
  by: 'world',
  on: 'host',
  effect: 'silence',
  play: ({ bed, host }) => bed.stopAgent(host.index, 'SIGKILL'),
  end: ({ bed, host, older }) => bed.startAgent(host.index, launchOf(older.has(host.name))),
} satisfies Step;
