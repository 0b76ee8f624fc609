/** `shoal unexpose NAME...`: removes domains that `shoal expose` has added. */
import { createConsent, YES_HELP } from '../connection/consent.ts';
import { show } from '../connection/context.ts';
import type { CommandModule } from './command.ts';

export const examples: CommandModule['examples'] = [
  ['shoal domain rm example.com', 'remove the domain, its paths and the redirects to it'],
  ['shoal domain rm example.com/api', 'remove one path'],
];

export const define: CommandModule['define'] = (command, act) => {
  command
    .argument('<domains...>', 'NAME or NAME/PATH')
    .option('--yes', YES_HELP)
    .action((names: string[], { yes }: { yes?: boolean }) =>
      act(async (context) => {
        const answer = await createConsent(context, yes).send((confirm) =>
          context.call('POST /unexpose', { query: { confirm }, body: { routes: names.join() } }),
        );
        show(context, answer, ({ removed, notes = [] }) =>
          [`removed ${removed.join(', ')}`, ...notes].join('\n'),
        );
      }),
    );
};
