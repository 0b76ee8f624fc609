/** `shoal compose ls`: lists the stacks of the mesh. It needs no project. */

import { Option } from 'commander';
import { type Stack, showStacks, stacksOf } from '../../actions/services/stacks.ts';
import { escaped } from '../../base/output/harmless.ts';
import type { Context } from '../../connection/context.ts';
import { type Subcommand, showLines } from './subcommand.ts';

interface Options {
  all?: boolean;
  quiet?: boolean;
  format?: 'table' | 'json';
}

/**
 * Describes a stack with Compose's keys. A stopped service counts as one container, and the mesh knows no
 * paths of files.
 */
function projectOf({ name, running, stopped }: Stack, all?: boolean) {
  const states = all && stopped ? [`exited(${stopped})`] : [];
  if (running > 0 || states.length === 0) states.push(`running(${running})`);
  return { Name: name, Status: states.join(', '), ConfigFiles: '' };
}

async function list(context: Context, { all, quiet, format }: Options): Promise<void> {
  const envelope = await context.call('GET /services', {});
  const stacks = stacksOf(envelope.data).filter(({ services, stopped }) => all || stopped !== services);
  const names = stacks.map(({ name }) => name);
  if (quiet) showLines(context, names);
  else if (format === 'json')
    context.io.stdout.write(`${escaped(JSON.stringify(stacks.map((stack) => projectOf(stack, all))))}\n`);
  else showStacks(context, { ...envelope, data: stacks });
}

export const ls: Subcommand = {
  summary: 'list the projects, which shoal calls stacks',
  refused: { '--filter': 'filter the output of -q or --json' },
  define(command, _, act) {
    command
      .option('-a, --all', 'include stopped projects')
      .option('-q, --quiet', 'print only the names')
      .addOption(
        new Option('--format <format>', "json prints an array, with Compose's keys").choices([
          'table',
          'json',
        ]),
      )
      .action((options: Options) => act((context) => list(context, options)));
  },
};
