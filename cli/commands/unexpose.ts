/** `shoal unexpose NAME...`: removes domains that `shoal expose` has added. */
import { show } from '../connection/context.ts';
import type { CommandModule } from './command.ts';

export const examples: CommandModule['examples'] = [
  ['shoal domain rm example.com', 'remove the domain, its paths and the redirects to it'],
  ['shoal domain rm example.com/api', 'remove one path'],
];

export const define: CommandModule['define'] = (command, act) => {
  command.argument('<domains...>', 'NAME or NAME/PATH').action((names: string[]) =>
    act(async (context) => {
      const answer = await context.call('POST /unexpose', { body: { routes: names.join() } });
      show(context, answer, ({ removed, notes = [] }) =>
        [`removed ${removed.join(', ')}`, ...notes].join('\n'),
      );
    }),
  );
};
