// An operator changes a label of a host.
import type { Step } from '../step.ts';

export default {
  by: 'operator',
  on: 'host',
  play: ({ shoal, host: { name }, fresh }) =>
    shoal(`host label ${name} rack=${fresh}`, { claims: { [`label:${name}`]: fresh } }),
} satisfies Step;
