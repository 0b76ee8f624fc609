// An operator stops a stack. It stays so until the step `start`.
import type { Step } from '../step.ts';

export default {
  by: 'operator',
  on: 'stack',
  play: ({ shoal, stack }) => shoal(`stop ${stack} --timeout 5m`, { claims: { [`runs:${stack}`]: 'no' } }),
} satisfies Step;
