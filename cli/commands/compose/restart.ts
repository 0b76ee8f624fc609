/** `shoal compose restart [SERVICE...]`: restarts running services in the order of `depends_on`, and starts stopped ones. */

import type { ServiceInfo } from '../../../protocol/base/contract/api.ts';
import { DEFAULT_TIMEOUT_MS } from '../../../protocol/base/wait/waiting.ts';
import { defaultsOf } from '../../actions/defaults.ts';
import { type EditedFile, findEditedFiles } from '../../actions/deploy/edited-files.ts';
import { restartAll } from '../../actions/services/restart.ts';
import { shortNameOf } from '../../actions/services/stacks.ts';
import { CommandError } from '../../base/failure.ts';
import type { Context } from '../../connection/context.ts';
import { refuseBesideCompose } from './beside-compose.ts';
import type { Project } from './project.ts';
import { NO_GRACE_PERIOD, SERVICES, type Subcommand } from './subcommand.ts';
import { hasContainers } from './tasks.ts';

interface Options {
  /** false with --no-deps */
  deps?: boolean;
}

async function editedFiles(
  context: Context,
  project: Project,
  services: ServiceInfo[],
): Promise<EditedFile[]> {
  try {
    const inFiles = services.map(shortNameOf).filter((name) => project.outline().services.has(name));
    if (inFiles.length === 0) return [];
    const loaded = await project.load({ only: inFiles, withoutDependencies: true });
    const names = services.map(({ name }) => name);
    return await findEditedFiles(context, loaded, names);
  } catch (error) {
    const hasNoFile = project.isByName && error instanceof CommandError && error.code === 'NOT_FOUND';
    if (hasNoFile) return [];
    throw error;
  }
}

async function restartNamed(
  context: Context,
  project: Project,
  named: string[],
  { deps }: Options,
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
    findEdited: (services: ServiceInfo[]) => editedFiles(context, project, services),
    command: project.command,
  };
  const options = { ...defaultsOf('compose', 'restart'), timeout: DEFAULT_TIMEOUT_MS };
  if (deps === false) options.restartsDependants = false;
  return restartAll(context, target, options);
}

export const restart: Subcommand = {
  summary: 'stop and start the containers of services, one task after the other',
  refused: NO_GRACE_PERIOD,
  define(command, act) {
    command
      .argument('[services...]', SERVICES)
      .option('--no-deps', 'do not restart the services that depend on these with `restart: true`')
      .action((named: string[], options: Options) =>
        act((context, project) => restartNamed(context, project, named, options)),
      );
  },
};
