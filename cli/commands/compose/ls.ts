/** `shoal compose ls`: lists the stacks of the mesh. It needs no project. */

import { showStacks, stacksOf } from '../../actions/services/stacks.ts';
import type { Context } from '../../connection/context.ts';
import { type Subcommand, showLines } from './subcommand.ts';

interface Options {
  all?: boolean;
  quiet?: boolean;
}

async function list(context: Context, { all, quiet }: Options): Promise<void> {
  const envelope = await context.call('GET /services', {});
  const stacks = stacksOf(envelope.data).filter(({ services, stopped }) => all || stopped !== services);
  const names = stacks.map(({ name }) => name);
  if (quiet) showLines(context, names);
  else showStacks(context, { ...envelope, data: stacks });
}

export const ls: Subcommand = {
  summary: 'list the projects, which shoal calls stacks',
  refused: { '--format': 'use --json', '--filter': 'filter the output of -q or --json' },
  define(command, _, act) {
    command
      .option('-a, --all', 'include stopped projects')
      .option('-q, --quiet', 'print only the names')
      .action((options: Options) => act((context) => list(context, options)));
  },
};
