/** `shoal compose ps [SERVICE...]`: lists the tasks of the project. */

import { InvalidArgumentError } from 'commander';
import type { ServiceInfo, TaskInfo } from '../../../protocol/base/contract/api.ts';
import { shortNameOf } from '../../actions/services/stacks.ts';
import { type Context, show } from '../../connection/context.ts';
import { taskTable } from '../../follow/task-table.ts';
import type { Project } from './project.ts';
import { SERVICES, type Subcommand, showLines } from './subcommand.ts';
import { isUp, tasksOf } from './tasks.ts';

interface Options {
  all?: boolean;
  quiet?: boolean;
  services?: boolean;
  status?: string[];
  filter?: string[];
}

const hasExited = ({ state }: TaskInfo): boolean => ['finished', 'failed', 'stopped'].includes(state);

function parseStatus(text: string, earlier: string[] = []): string[] {
  if (text !== 'running' && text !== 'exited') throw new InvalidArgumentError('Expected running or exited.');
  return [...earlier, text];
}

function parseFilter(text: string, earlier?: string[]): string[] {
  if (!text.startsWith('status='))
    throw new InvalidArgumentError('Expected status=running or status=exited.');
  return parseStatus(text.slice('status='.length), earlier);
}

/** As in Compose, no names mean the whole stack, with orphans and inactive profiles. */
async function servicesOf(context: Context, project: Project, named: string[]): Promise<ServiceInfo[]> {
  if (named.length > 0) return project.deployed(named);
  const { data } = await context.call('GET /services', {});
  return data.filter(({ stack }) => stack === project.stack);
}

async function list(context: Context, project: Project, named: string[], options: Options): Promise<void> {
  const { all, quiet, status = [], filter = [] } = options;
  const statuses = [...status, ...filter];
  const isShown = (task: TaskInfo): boolean => {
    if (statuses.length > 0)
      return statuses.some((one) => (one === 'running' ? isUp(task) : hasExited(task)));
    // A script takes each name or id for a running container. The table also shows the tasks that should run and don't.
    return all || (quiet || options.services ? isUp(task) : task.state !== 'finished');
  };
  await project.announce();
  const services = await servicesOf(context, project, named);
  const envelope = await tasksOf(context, services, all || statuses.includes('exited'));
  const tasks = envelope.data.filter(isShown);
  const withTasks = services.filter(({ id }) => tasks.some(({ serviceId }) => serviceId === id));
  if (quiet)
    showLines(
      context,
      tasks.flatMap(({ containerId }) => containerId ?? []),
    );
  else if (options.services) showLines(context, withTasks.map(shortNameOf));
  else show(context, { ...envelope, data: tasks }, () => taskTable(tasks, context));
}

export const ps: Subcommand = {
  summary: 'list the tasks of the project',
  refused: { '--format': 'use --json' },
  ignored: ['--no-trunc', '--orphans'],
  define(command, act) {
    command
      .argument('[services...]', SERVICES)
      .option('-a, --all', 'include tasks that have exited')
      .option('-q, --quiet', 'print only the ids of the containers')
      .option('--services', 'print only the names of the services')
      .option('--status <status>', 'only tasks that are running, or exited (repeatable)', parseStatus)
      .option('--filter <status=status>', 'like --status', parseFilter)
      .action((named: string[], options: Options) =>
        act((context, project) => list(context, project, named, options)),
      );
  },
};
