// An operator clones a stack, and removes the clone with its data afterwards.
import { setTimeout as pause } from 'node:timers/promises';
import type { Step } from '../step.ts';

export default {
  by: 'operator',
  on: 'stack',
  play: ({ shoal, stack, fresh, pick }) =>
    shoal(`clone ${stack} ${fresh} --from ${pick(['live', 'standby', 'backup'])}`),
  async end({ shoal, fresh }) {
    // An agent that has just returned may not know of the clone yet.
    for (let tries = 0; tries < 3; tries++) {
      const { code } = await shoal(`rm --stack ${fresh}`);
      if (code === 0) break;
      await pause(5_000);
    }
    for (const volume of ['db', 'uploads']) await shoal(`volume rm ${fresh}_${volume}`);
  },
} satisfies Step;
