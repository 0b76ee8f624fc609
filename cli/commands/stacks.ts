/** `shoal stacks`: derives stacks from the services, since a stack is only a label that they share. */

import { showStacks, stacksOf } from '../actions/services/stacks.ts';
import type { CommandModule } from './command.ts';

export const examples: CommandModule['examples'] = [
  ['shoal stack ls', 'list each stack with its number of tasks'],
];

export const define: CommandModule['define'] = (command, act) => {
  command.action(() =>
    act(async (context) => {
      const envelope = await context.call('GET /services', {});
      showStacks(context, { ...envelope, data: stacksOf(envelope.data) });
    }),
  );
};
