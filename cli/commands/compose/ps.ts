/** `shoal compose ps [SERVICE...]`: lists the tasks of the project. */

import { InvalidArgumentError, Option } from 'commander';
import type { ServiceInfo, TaskInfo } from '../../../protocol/base/contract/api.ts';
import { shortNameOf } from '../../actions/services/stacks.ts';
import { escaped } from '../../base/output/harmless.ts';
import { type Context, show } from '../../connection/context.ts';
import { taskTable } from '../../follow/task-table.ts';
import { containerOf, detailOf, stateOf } from './containers.ts';
import type { Project } from './project.ts';
import { SERVICES_HELP, type Subcommand, showLines } from './subcommand.ts';
import { hasContainers, hasExited, isUp, tasksOf } from './tasks.ts';

interface Options {
  all?: boolean;
  quiet?: boolean;
  services?: boolean;
  status?: string[];
  filter?: string[];
  format?: 'table' | 'json';
  /** false with --no-trunc */
  trunc?: boolean;
  'orphans=false'?: boolean;
}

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
async function servicesOf(
  context: Context,
  project: Project,
  named: string[],
  options: Options,
): Promise<ServiceInfo[]> {
  if (named.length > 0 || options['orphans=false']) return project.deployed(named);
  const { data } = await context.call('GET /services', {});
  return data.filter(({ stack }) => stack === project.stack);
}

/** Prints one JSON object a line, as Compose does. */
async function showContainers(
  context: Context,
  services: ServiceInfo[],
  tasks: TaskInfo[],
  { trunc }: Options,
) {
  const details = await Promise.all(services.map((service) => detailOf(context, service)));
  for (const service of details)
    for (const task of tasks.filter(({ serviceId }) => serviceId === service.id))
      context.io.stdout.write(`${escaped(JSON.stringify(containerOf(task, service, trunc !== false)))}\n`);
}

/** Compose removes a container when it replaces it. */
const isReplaced = (task: TaskInfo, all: TaskInfo[]): boolean =>
  !isUp(task) &&
  all.some((one) => one.name === task.name && (isUp(one) || (one.since ?? '') > (task.since ?? '')));

async function list(context: Context, project: Project, named: string[], options: Options): Promise<void> {
  const { all, quiet, status = [], filter = [] } = options;
  const statuses = [...status, ...filter];
  const isJson = options.format === 'json';
  const isShown = (task: TaskInfo): boolean => {
    if (statuses.length > 0)
      return statuses.some((one) => (one === 'running' ? isUp(task) : hasExited(task)));
    if (isJson) return all || ['running', 'restarting'].includes(stateOf(task));
    // A script takes each name or id for a running container. The table also shows the tasks that should run
    // and don't.
    return all || (quiet || options.services ? isUp(task) : stateOf(task) !== 'exited');
  };
  await project.announce();
  const services = (await servicesOf(context, project, named, options)).filter(hasContainers);
  const envelope = await tasksOf(context, services, all || statuses.includes('exited'));
  const tasks = envelope.data.filter((task) => isShown(task) && !(isJson && isReplaced(task, envelope.data)));
  const withTasks = services.filter(({ id }) => tasks.some(({ serviceId }) => serviceId === id));
  if (quiet)
    showLines(
      context,
      tasks.flatMap(({ containerId }) => containerId ?? []),
    );
  else if (options.services) showLines(context, withTasks.map(shortNameOf));
  else if (isJson) await showContainers(context, withTasks, tasks, options);
  else show(context, { ...envelope, data: tasks }, () => taskTable(tasks, context));
}

export const ps: Subcommand = {
  summary: 'list the tasks of the project',
  ignored: ['--orphans'],
  define(command, act) {
    command
      .argument('[services...]', SERVICES_HELP)
      .option('-a, --all', 'include tasks that have exited')
      .option('-q, --quiet', 'print only the ids of the containers')
      .option('--services', 'print only the names of the services')
      .option('--status <status>', 'only tasks that are running, or exited (repeatable)', parseStatus)
      .option('--filter <status=status>', 'like --status', parseFilter)
      .addOption(
        new Option('--format <format>', "json prints one object a line, with Compose's keys").choices([
          'table',
          'json',
        ]),
      )
      .option('--no-trunc', 'print whole container ids with --format json')
      .addOption(new Option('--orphans=false').hideHelp())
      .action((named: string[], options: Options) =>
        act((context, project) => list(context, project, named, options)),
      );
  },
};
