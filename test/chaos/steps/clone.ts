// An operator clones a stack, and removes the clone with its data afterwards.
import type { Step } from '../step.ts';

export default {
  by: 'operator',
  on: 'stack',
  play: ({ shoal, stack, fresh, pick }) =>
    shoal(`clone ${stack} ${fresh} --from ${pick(['live', 'standby', 'backup'])}`),
  async end({ shoal, fresh }) {
    await shoal(`rm --stack ${fresh}`);
    for (const volume of ['db', 'uploads']) await shoal(`volume rm ${fresh}_${volume}`);
  },
} satisfies Step;
