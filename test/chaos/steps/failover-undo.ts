// An operator undoes the last failover of a stack, which loses the orders since then, and deletes the data
// that was set aside.
import { toldSpans } from '../history.ts';
import { runs, type Step } from '../step.ts';

export default {
  by: 'operator',
  on: 'stack',
  may: (turn) => runs(turn, turn.stack) && toldSpans(turn.history, `${turn.stack}_db`).length > 0,
  play: ({ shoal, stack }) =>
    shoal(`failover ${stack} --undo --yes`, { claims: { [`home:${stack}`]: null } }),
  end: ({ shoal, stack }) => shoal(`failover ${stack} --keep --delete --yes`),
} satisfies Step;
