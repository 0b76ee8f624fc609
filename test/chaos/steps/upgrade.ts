// An operator replaces the agent of release 0.8 by today's.
import type { Step } from '../step.ts';

export default {
  by: 'world',
  on: 'host',
  effect: 'silence',
  isUrgent: true,
  may: ({ older, host }) => older.has(host.name),
  async play({ bed, older, host }) {
    await bed.stopAgent(host.index);
    await bed.startAgent(host.index);
    older.delete(host.name);
  },
} satisfies Step;
