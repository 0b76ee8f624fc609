/**
 * `shoal compose rm [SERVICE...]`: removes the containers of stopped and finished services, so that the next
 * `up` creates new ones.
 */

import type { ServiceInfo, TaskInfo } from '../../../protocol/base/contract/api.ts';
import { stopAll } from '../../actions/services/stop.ts';
import { EXIT } from '../../base/failure.ts';
import { ask } from '../../connection/confirm.ts';
import { type Context, show } from '../../connection/context.ts';
import { refuseBesideCompose } from './beside-compose.ts';
import type { Project } from './project.ts';
import { SERVICES_HELP, type Subcommand, showLines } from './subcommand.ts';
import { tasksOf } from './tasks.ts';

interface Options {
  force?: boolean;
  yes?: boolean;
  stop?: boolean;
}

/** Only a task that will not be restarted has an exit code. */
function hasFinished({ id, schedule }: ServiceInfo, tasks: TaskInfo[]): boolean {
  const own = tasks.filter(({ serviceId }) => serviceId === id);
  return !schedule && own.length > 0 && own.every(({ exitCode }) => typeof exitCode === 'number');
}

async function removeNamed(
  context: Context,
  project: Project,
  named: string[],
  options: Options,
): Promise<number> {
  await project.announce();
  await refuseBesideCompose(context, project);
  const services = await project.deployed(named);
  const { data: tasks } = await tasksOf(context, services);
  const names = services
    .filter((one) => one.stopped || options.stop || hasFinished(one, tasks))
    .map(({ name }) => name);
  if (names.length === 0) {
    context.tell('note: there are no stopped services, so nothing was removed');
    showLines(context, []);
    return EXIT.done;
  }
  const loss = `removes the containers of ${names.join(', ')}, with their logs and the files outside their named volumes and bind mounts`;
  if (!options.force && !options.yes && !(await ask(context, loss, `This ${loss}. Continue?`))) {
    context.tell('nothing was removed');
    return EXIT.failed;
  }
  // Keep the stop silent: only the removal prints a result.
  const code = await stopAll({ ...context, say: () => {} }, names, {});
  if (code !== EXIT.done) return code;
  const answer = await context.call('POST /stop', { body: { names, remove: true } });
  show(context, { ...answer, data: names }, () => `removed the containers of ${names.join(', ')}`);
  return EXIT.done;
}

export const rm: Subcommand = {
  summary: 'remove the containers of stopped and finished services',
  refused: {
    '-v, --volumes':
      'get new anonymous volumes with `shoal compose up -V`, or delete volumes with `shoal compose down -v`',
  },
  define(command, act) {
    command
      .argument('[services...]', SERVICES_HELP)
      .option('-f, --force', 'do not ask')
      .option('-y, --yes', 'the same as --force')
      .option('-s, --stop', 'stop running services first')
      .action((named: string[], options: Options) =>
        act((context, project) => removeNamed(context, project, named, options)),
      );
  },
};
