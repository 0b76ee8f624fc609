/** `shoal compose ps [SERVICE...]`: lists the tasks of the project. */
import { taskTable } from '../commands/ps.ts';
import { type Context, show } from '../context.ts';
import type { Project } from './project.ts';
import { SERVICES, type Subcommand } from './subcommand.ts';

interface Options {
  all?: boolean;
  quiet?: boolean;
  services?: boolean;
}

async function list(context: Context, project: Project, named: string[], options: Options): Promise<void> {
  await project.announce();
  const services = await project.deployed(named);
  const envelope = await context.call('GET /tasks', { query: { all: options.all } });
  const tasks = envelope.data.filter(({ serviceId }) => services.some(({ id }) => id === serviceId));
  show(context, { ...envelope, data: tasks }, () => taskTable(tasks, context));
}

export const ps: Subcommand = {
  summary: 'list the tasks of the project',
  refused: { '--format': 'use --json' },
  ignored: ['--no-trunc', '--orphans'],
  define(command, act) {
    command
      .argument('[services...]', SERVICES)
      .option('-a, --all', 'include tasks that have exited')
      .action((named: string[], options: Options) =>
        act((context, project) => list(context, project, named, options)),
      );
  },
};
