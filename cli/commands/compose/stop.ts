/**
 * `shoal compose stop [SERVICE...]`: stops services of the project, and waits until their tasks have ended.
 */

import { stopAll } from '../../actions/services/stop.ts';
import { EXIT } from '../../base/failure.ts';
import type { Context } from '../../connection/context.ts';
import { refuseBesideCompose } from './beside-compose.ts';
import type { Project } from './project.ts';
import { NO_GRACE_PERIOD, SERVICES_HELP, type Subcommand, showLines } from './subcommand.ts';

async function stopNamed(context: Context, project: Project, named: string[]): Promise<number> {
  await project.announce();
  await refuseBesideCompose(context, project);
  const names = (await project.deployed(named)).map(({ name }) => name);
  if (names.length > 0) return stopAll(context, names, {});
  context.tell('note: there is nothing to stop');
  showLines(context, []);
  return EXIT.done;
}

export const stop: Subcommand = {
  summary: 'stop services without removing them',
  refused: NO_GRACE_PERIOD,
  define(command, act) {
    command
      .argument('[services...]', SERVICES_HELP)
      .action((named: string[]) => act((context, project) => stopNamed(context, project, named)));
  },
};
