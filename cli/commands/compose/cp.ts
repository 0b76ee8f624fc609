/** `shoal compose cp FROM TO`: copies files out of a service's first replica, or into all its replicas. */

import { copy } from '../../actions/copy/files.ts';
import { stoppedError } from '../../actions/copy/stopped.ts';
import { CommandError, UsageError } from '../../base/failure.ts';
import type { Context } from '../../connection/context.ts';
import type { Project } from './project.ts';
import type { Subcommand } from './subcommand.ts';
import { isUp, replicaOf, serviceOf, tasksOf, withIndex } from './tasks.ts';

interface Options {
  index?: number;
}

async function copyFiles(
  context: Context,
  project: Project,
  from: string,
  to: string,
  { index }: Options,
): Promise<void> {
  await copy(context, from, to, async (name, isWritten) => {
    await project.announce();
    const service = await serviceOf(project, name);
    if (service.stopped)
      throw stoppedError(name, project.command(`run -T --no-deps --entrypoint sh ${name}`), isWritten);
    if (!isWritten || index !== undefined) return [replicaOf(service, index)];
    const { data: tasks } = await tasksOf(context, [service]);
    const names = [...new Set(tasks.map((task) => task.name))];
    // The agent explains why a single task cannot be written.
    if (names.length <= 1) return [service.name];
    if (from === '-')
      throw new UsageError(
        `standard input can be copied only once, and ${name} has several replicas: add --index NUMBER`,
      );
    const down = names.find((one) => !tasks.some((task) => task.name === one && isUp(task)));
    if (down === undefined) return names;
    const message = `nothing was copied, since ${down} is not running: choose a replica with --index NUMBER`;
    throw new CommandError({ code: 'NOT_RUNNING', message });
  });
}

export const cp: Subcommand = {
  summary: 'copy files between this machine and a service',
  refused: {
    '--all': 'the container of a one-off command cannot be reached; pass it the files as input',
    '-a, --archive': 'files copied into a task always keep their owners, and files copied out belong to you',
    '-L, --follow-link': 'specify the path that the link points to',
  },
  define(command, act) {
    withIndex(command, 'read the first, write to all')
      .argument('<from>', 'a path on this machine, or SERVICE:/PATH; - reads a tar from standard input')
      .argument('<to>', 'the destination, in the same form; - writes a tar to standard output')
      .action((from: string, to: string, options: Options) =>
        act((context, project) => copyFiles(context, project, from, to, options)),
      );
  },
};
