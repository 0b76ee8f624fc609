// An operator deploys a release that answers no order, and a good one only after more than a minute.
import { setTimeout as pause } from 'node:timers/promises';
import type { Step } from '../step.ts';

export default {
  by: 'operator',
  on: 'stack',
  async play({ deploy, stack, fresh }) {
    await deploy(stack, `hangs-${fresh}`);
    await pause(80_000);
  },
  end: ({ deploy, stack, fresh }) => deploy(stack, fresh),
} satisfies Step;
