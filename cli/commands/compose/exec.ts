/**
 * `shoal compose exec SERVICE COMMAND...`: runs a command in a task of the project, and passes it the input.
 */

import { namesPath } from '../../actions/deploy/copied-paths.ts';
import { findEditedFiles, findOutdatedCopies, sendingAdvice } from '../../actions/deploy/edited-files.ts';
import { execIn } from '../../actions/tasks/exec.ts';
import { badRequest, UsageError } from '../../base/failure.ts';
import type { Loaded } from '../../compose/load.ts';
import type { Context } from '../../connection/context.ts';
import { collect } from '../command.ts';
import { type AttachOptions, modeOf, withAttachOptions } from './input.ts';
import type { Project } from './project.ts';
import type { Subcommand } from './subcommand.ts';
import { replicaOf, serviceOf, withIndex } from './tasks.ts';

interface Options extends AttachOptions {
  env?: string[];
  workdir?: string;
  user?: string;
  index?: number;
}

/** The check asks other hosts, and one that hangs must not hold up the command. */
const MAX_CHECK_MS = 2_000;

/**
 * Warns that a command such as `nginx -t` does not see an edit. `exec` needs no files, so a check that fails
 * is skipped.
 */
async function tellEdited(context: Context, project: Project, loaded: Loaded): Promise<void> {
  const edited = await findEditedFiles(
    context,
    loaded,
    loaded.named,
    AbortSignal.timeout(MAX_CHECK_MS),
  ).catch(() => []);
  if (edited.length === 0) return;
  const paths = edited.map(({ path }) => path).join(', ');
  context.tell(
    `note: the command sees the deployed copy of ${paths}, which differs from yours: ${sendingAdvice(edited, project.command)}`,
  );
}

/**
 * A command such as `psql -f /dumps/latest.sql` would restore an older dump than the one that the user sees.
 */
async function refuseOutdated(
  context: Context,
  project: Project,
  loaded: Loaded,
  words: string[],
): Promise<void> {
  const outdated = await findOutdatedCopies(context, loaded, (target) => namesPath(words, target)).catch(
    () => [],
  );
  if (outdated.length === 0) return;
  const paths = outdated.map(({ path }) => path).join(', ');
  throw badRequest(
    `the command was not run, since the deployed copy of ${paths} differs from yours: ${sendingAdvice(outdated, project.command)}; \`shoal exec\` uses the deployed copy`,
  );
}

async function execute(
  context: Context,
  project: Project,
  name: string,
  words: string[],
  options: Options,
): Promise<number> {
  const command = words[0] === '--' ? words.slice(1) : words;
  if (command[0]?.startsWith('-') ?? true)
    throw new UsageError(
      `write the flags before the service, and a command after it: ${project.command(`exec FLAGS ${name} COMMAND`)}`,
    );
  await project.announce();
  const target = replicaOf(await serviceOf(project, name), options.index);
  const loaded = await project
    .load({ only: [name], withoutDependencies: true, refusesPipes: true })
    .catch(() => null);
  if (loaded) {
    await refuseOutdated(context, project, loaded, [...command, options.workdir ?? '']);
    await tellEdited(context, project, loaded);
  }
  const { input: interactive, tty } = modeOf(context.io, options);
  const env = project.withValues(options.env);
  return execIn(context, target, command, { ...options, env, interactive, tty });
}

export const exec: Subcommand = {
  summary: 'run a command in a running task of a service',
  refused: {
    '-d, --detach': "start the command in the background with `sh -c 'COMMAND >/dev/null 2>&1 &'`",
    '--privileged': 'set `privileged` or `cap_add` in the compose file',
  },
  ignored: ['-i, --interactive', '-t, --tty'],
  define(command, act) {
    withIndex(withAttachOptions(command), '1')
      .argument('<service>', 'service of the compose file')
      .argument('<command...>', 'the command and its arguments')
      .option('-e, --env <name=value>', 'set an environment variable (repeatable)', collect)
      .option('-w, --workdir <dir>', 'working directory of the command')
      .option('-u, --user <user>', 'run as this user')
      .passThroughOptions()
      .action((name: string, words: string[], options: Options) =>
        act((context, project) => execute(context, project, name, words, options)),
      );
  },
};
