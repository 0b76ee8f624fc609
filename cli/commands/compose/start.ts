/** `shoal compose start [SERVICE...]`: starts stopped services of the project, and waits until they run. */

import { shortNameOf } from '../../actions/services/stacks.ts';
import { startAll } from '../../actions/services/start.ts';
import type { Context } from '../../connection/context.ts';
import type { Project } from './project.ts';
import { SERVICES, type Subcommand, waitTimeoutOption } from './subcommand.ts';
import { hasContainers, notDeployed } from './tasks.ts';

interface Options {
  waitTimeout?: number;
}

async function startNamed(
  context: Context,
  project: Project,
  named: string[],
  { waitTimeout }: Options,
): Promise<number> {
  await project.announce();
  const services = (await project.deployed(named)).filter(hasContainers);
  const missing = named.filter((name) => !services.map(shortNameOf).includes(name));
  if (services.length === 0 || missing.length > 0) throw notDeployed(project, missing);
  const names = services.map(({ name }) => name);
  return startAll(context, names, { timeout: waitTimeout });
}

export const start: Subcommand = {
  summary: 'start stopped services, and wait until they run',
  ignored: ['--wait'],
  define(command, act) {
    command
      .argument('[services...]', SERVICES)
      .addOption(waitTimeoutOption())
      .action((named: string[], options: Options) =>
        act((context, project) => startNamed(context, project, named, options)),
      );
  },
};
