// An operator deploys a release that cannot start. Only the advice of shoal brings the shop back.
import type { Step } from '../step.ts';

export default {
  by: 'operator',
  on: 'stack',
  play: ({ deploy, stack, fresh }) => deploy(stack, `crashes-${fresh}`),
} satisfies Step;
