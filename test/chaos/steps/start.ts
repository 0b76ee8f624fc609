// An operator starts a stopped stack.
import { runs, type Step } from '../step.ts';

export default {
  by: 'operator',
  on: 'stack',
  may: (turn) => !runs(turn, turn.stack),
  play: ({ shoal, stack }) => shoal(`start ${stack}`, { claims: { [`runs:${stack}`]: 'yes' } }),
} satisfies Step;
