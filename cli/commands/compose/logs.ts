/**
 * `shoal compose logs [SERVICE...]`: prints the output of the project's tasks, all of it on standard output.
 */

import { defaultsOf } from '../../actions/defaults.ts';
import { showLogs } from '../../actions/tasks/logs.ts';
import { EXIT, UsageError } from '../../base/failure.ts';
import { createStyle } from '../../base/output/output.ts';
import { parseMoment } from '../../base/text/moment.ts';
import type { Context } from '../../connection/context.ts';
import { parseWholeNumber } from '../arguments/whole-number.ts';
import type { Project } from './project.ts';
import { SERVICES_HELP, type Subcommand } from './subcommand.ts';
import { replicaOf, withIndex } from './tasks.ts';

interface Options {
  follow?: boolean;
  tail?: number | 'all';
  since?: number;
  until?: number;
  timestamps?: boolean;
  index?: number;
  /** false with --no-log-prefix and --no-color */
  logPrefix?: boolean;
  color?: boolean;
}

async function print(context: Context, project: Project, named: string[], options: Options): Promise<number> {
  const { index, tail, logPrefix, color, ...same } = options;
  if (index !== undefined && named.length !== 1) throw new UsageError('--index needs exactly one service');
  await project.announce();
  const services = await project.deployed(named);
  if (services.length === 0) {
    context.tell('note: there are no logs, since nothing of this is deployed');
    return EXIT.done;
  }
  const names = services.map((service) => (index === undefined ? service.name : replicaOf(service, index)));
  const style = color === false ? createStyle(context.io.stdout, { NO_COLOR: '1' }) : context.style;
  const chosen = {
    ...defaultsOf('compose', 'logs'),
    ...same,
    tail: tail === 'all' ? undefined : tail,
    prefix: logPrefix,
  };
  return showLogs({ ...context, style }, names, chosen);
}

export const logs: Subcommand = {
  summary: 'show the logs of services',
  define(command, act) {
    withIndex(command, 'all')
      .argument('[services...]', SERVICES_HELP)
      .option('-f, --follow', 'keep printing new lines, including those of new tasks')
      .option('-n, --tail <lines>', 'only the last lines of each task, or all', (text) =>
        text === 'all' ? text : parseWholeNumber(text),
      )
      .option('--since <when>', 'only lines after this time, such as 10m or 2026-01-31', (text) =>
        parseMoment(text),
      )
      .option('--until <when>', 'only lines before this time', (text) => parseMoment(text))
      .option('-t, --timestamps', 'print the time of each line')
      .option('--no-log-prefix', 'omit the task and host before each line')
      .option('--no-color', 'print no colours')
      .action((named: string[], options: Options) =>
        act((context, project) => print(context, project, named, options)),
      );
  },
};
