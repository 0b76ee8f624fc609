// An operator restarts a stack or one of its services.
import type { Step } from '../step.ts';

export default {
  by: 'operator',
  on: 'stack',
  play: ({ shoal, stack, pick }) => shoal(`restart ${stack}${pick(['', '_web', '_app', '_db'])}`),
} satisfies Step;
