/** `shoal compose start [SERVICE...]`: starts stopped services of the project, and waits until they run. */

import type { ServiceInfo } from '../../../protocol/base/contract/api.ts';
import { shortNameOf } from '../../actions/services/stacks.ts';
import { startAll } from '../../actions/services/start.ts';
import { CommandError } from '../../base/failure.ts';
import type { Context } from '../../connection/context.ts';
import { checkoutOf } from './checkout.ts';
import { detailOf } from './containers.ts';
import type { Project } from './project.ts';
import { SERVICES_HELP, type Subcommand, waitTimeoutOption } from './subcommand.ts';
import { hasContainers, notDeployed } from './tasks.ts';

interface Options {
  waitTimeout?: number;
}

/** Reads the replica count from the specification, since every stopped service has 0 desired tasks. */
async function hasReplicas(context: Context, services: ServiceInfo[]): Promise<boolean> {
  for (const service of services) {
    const { Mode } = (await detailOf(context, service)).spec;
    if (!Mode || !('Replicated' in Mode) || Mode.Replicated?.Replicas !== 0) return true;
  }
  return false;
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
  if (!(await hasReplicas(context, services))) {
    const name = shortNameOf(services[0]!);
    const message = `${name} has no replicas to start: run \`${project.command(`scale ${name}=1`)}\``;
    throw new CommandError({ code: 'NOT_RUNNING', message });
  }
  const names = services.map(({ name }) => name);
  return startAll(context, names, { timeout: waitTimeout }, checkoutOf(context, project));
}

export const start: Subcommand = {
  summary: 'start stopped services, and wait until they run',
  ignored: ['--wait'],
  define(command, act) {
    command
      .argument('[services...]', SERVICES_HELP)
      .addOption(waitTimeoutOption())
      .action((named: string[], options: Options) =>
        act((context, project) => startNamed(context, project, named, options)),
      );
  },
};
