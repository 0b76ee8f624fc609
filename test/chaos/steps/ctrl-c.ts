// An operator presses Ctrl-C in the middle of a command.

import type { Step } from '../step.ts';
import backup from './backup.ts';
import deploy from './deploy.ts';
import drill from './drill.ts';
import move from './move.ts';

export default {
  by: 'operator',
  on: 'stack',
  play(turn) {
    const interruptAt = turn.pick([1, 2, 4, 8]);
    return turn.pick([deploy, move, backup, drill]).play({
      ...turn,
      shoal: (words, wish) => turn.shoal(words, { ...wish, interruptAt }),
      deploy: (stack, release) => turn.deploy(stack, release, { interruptAt }),
    });
  },
} satisfies Step;
