// An operator deploys a good release.
import type { Step } from '../step.ts';

export default {
  by: 'operator',
  on: 'stack',
  play: ({ deploy, stack, fresh }) => deploy(stack, fresh),
} satisfies Step;
