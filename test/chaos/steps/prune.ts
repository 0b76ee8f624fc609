// Somebody prunes all that Docker takes for unused. With a stopped stack, `shoal stop` has warned of that.
import { STACKS } from '../history.ts';
import { runs, type Step } from '../step.ts';

export default {
  by: 'world',
  on: 'host',
  notWith: 'stop',
  may: (turn) => STACKS.every((stack) => runs(turn, stack)),
  play: ({ bed, host }) => bed.docker(host.index, 'system', 'prune', '--all', '--force', '--volumes'),
} satisfies Step;
