/** `shoal inspect NAME`: shows all details of a service, stack, host or task. */

import { tree } from '../base/output/output.ts';
import { show } from '../connection/context.ts';
import type { CommandModule } from './command.ts';

export const examples: CommandModule['examples'] = [
  ['shoal inspect shop_web', 'show a service'],
  ['shoal inspect h2 --json', 'print a host as JSON for programs'],
];

export const define: CommandModule['define'] = (command, act) => {
  command
    .argument(
      '<name>',
      'a service, stack, host or task; use stack:NAME or host:NAME if the name is ambiguous',
    )
    .action((name: string) =>
      act(async (context) => {
        const envelope = await context.call('GET /inspect/:name', { params: { name } });
        show(context, envelope, ({ type, object }) => `type: ${type}\n${tree(object)}`);
      }),
    );
};
