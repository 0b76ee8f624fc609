// An operator drills a stack.
import type { Step } from '../step.ts';

export default {
  by: 'operator',
  on: 'stack',
  play: ({ shoal, stack, pick }) => shoal(`drill ${stack} --from ${pick(['backup', 'standby'])}`),
} satisfies Step;
