/**
 * `shoal compose`: Docker Compose's syntax on top of the functions of the other commands. The subcommands are
 * in `compose/`.
 */
import { type Command, Option } from 'commander';
import { markUnsupported, type Refusals } from './arguments/refusals.ts';
import { type CommandModule, collect } from './command.ts';
import { REFUSED_COMMANDS, SUBCOMMANDS } from './compose/index.ts';
import { openProject } from './compose/project.ts';

const DRY_RUN: Refusals = { '--dry-run': '`shoal deploy --dry-run` shows what a deploy would change' };

const REFUSED: Refusals = {
  ...DRY_RUN,
  '--all-resources': 'shoal creates only the networks and volumes that a service uses',
};

/** shoal always applies the `deploy` keys, which is what `--compatibility` asks for. */
const IGNORED = ['--ansi <when>', '--no-ansi', '--progress <type>', '--parallel <number>', '--compatibility'];

function ignore(command: Command, flags: readonly string[] = []): void {
  for (const flag of flags) command.addOption(new Option(flag, 'has no effect').hideHelp());
}

export const examples: CommandModule['examples'] = [
  ['shoal compose up -d --build web', 'build and deploy one service, with its dependencies'],
  ['shoal compose exec -T db psql < dump.sql', 'pass a file to a command in a task'],
  ['shoal compose -p shop logs -f', 'follow the logs of a project, without its file'],
  ['shoal compose ps', "list the tasks of this folder's project"],
];

export const define: CommandModule['define'] = (command, act) => {
  // As in Compose, these flags come before the subcommand, which may have an -f or a -p of its own.
  command
    .enablePositionalOptions()
    .passThroughOptions()
    .option('-f, --file <file>', 'compose file, - for standard input (repeatable)', collect)
    .option(
      '-p, --project-name <stack>',
      "name of the stack (default: `name:` in the file, else the folder's name)",
    )
    .option('--profile <profile>', 'activate this profile, * for all (repeatable)', collect)
    .option('--env-file <file>', 'file with variables, instead of .env (repeatable)', collect)
    .option('--project-directory <dir>', 'where relative paths begin (default: the folder of the first file)')
    .helpCommand('help [command]', 'show the help of a command');
  ignore(command, IGNORED);
  markUnsupported(command, { ...REFUSED, ...REFUSED_COMMANDS });
  for (const [name, { summary, refused, ignored, define }] of Object.entries(SUBCOMMANDS)) {
    const subcommand = command.command(name).description(summary);
    define(subcommand, (job) => act((context) => job(context, openProject(context, command.opts()))), act);
    ignore(subcommand, ignored);
    markUnsupported(subcommand, { ...DRY_RUN, ...refused });
  }
};
