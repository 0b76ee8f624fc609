// An operator makes a backup.
import type { Step } from '../step.ts';

export default {
  by: 'operator',
  on: 'stack',
  play: ({ shoal, stack }) => shoal(`backups run ${stack}`),
} satisfies Step;
