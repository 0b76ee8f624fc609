/**
 * `shoal compose restart [SERVICE...]`: restarts running services in the order of `depends_on`, and starts
 * stopped ones.
 */

import { DEFAULT_WAIT_TIMEOUT_MS } from '../../../protocol/base/wait/waiting.ts';
import { defaultsOf } from '../../actions/defaults.ts';
import { restartAll } from '../../actions/services/restart.ts';
import type { Context } from '../../connection/context.ts';
import { downtimeOption } from '../../follow/wait/settle.ts';
import { refuseBesideCompose } from './beside-compose.ts';
import { checkoutOf } from './checkout.ts';
import type { Project } from './project.ts';
import { NO_GRACE_PERIOD, SERVICES_HELP, type Subcommand } from './subcommand.ts';
import { hasContainers } from './tasks.ts';

interface Options {
  /** false with --no-deps */
  deps?: boolean;
  allowDowntime?: boolean;
}

async function restartNamed(
  context: Context,
  project: Project,
  named: string[],
  { deps, allowDowntime }: Options,
): Promise<number> {
  await project.announce();
  await refuseBesideCompose(context, project);
  const meant = (await project.deployed(named)).filter(hasContainers);
  if (meant.length === 0) context.tell('note: there is nothing to restart');
  const names = meant.map(({ name }) => name);
  const others = (await project.deployed()).filter((one) => hasContainers(one) && !names.includes(one.name));
  const target = {
    names,
    named: named.length > 0 ? names : [],
    scope: [...meant, ...others],
    ...checkoutOf(context, project),
  };
  const options = { ...defaultsOf('compose', 'restart'), timeout: DEFAULT_WAIT_TIMEOUT_MS, allowDowntime };
  if (deps === false) options.restartsDependants = false;
  return restartAll(context, target, options);
}

export const restart: Subcommand = {
  summary: 'stop and start the containers of services, one task after the other',
  refused: NO_GRACE_PERIOD,
  define(command, act) {
    command
      .argument('[services...]', SERVICES_HELP)
      .option('--no-deps', 'do not restart the services that depend on these with `restart: true`')
      .addOption(downtimeOption())
      .action((named: string[], options: Options) =>
        act((context, project) => restartNamed(context, project, named, options)),
      );
  },
};
