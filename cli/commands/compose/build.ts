/**
 * `shoal compose build [SERVICE...]`: builds images on this machine. The next `up` or `run` sends them to the
 * hosts.
 */

import { EXTRA_BUILD_ARGS_LABEL } from '../../../protocol/base/formats/labels.ts';
import { CommandError } from '../../base/failure.ts';
import type { ImageBuild } from '../../compose/resolve/builds.ts';
import type { Context } from '../../connection/context.ts';
import { collect } from '../command.ts';
import type { Project } from './project.ts';
import { SERVICES_HELP, type Subcommand } from './subcommand.ts';

interface Options {
  buildArg?: string[];
  /** false with --no-cache */
  cache?: boolean;
  pull?: boolean;
  quiet?: boolean;
  ssh?: string;
  withDependencies?: boolean;
}

function withOptions(wanted: ImageBuild, options: Options): ImageBuild {
  const { buildArg = [], cache, pull, quiet, ssh } = options;
  const flags = [...wanted.flags, ...buildArg.flatMap((pair) => ['--build-arg', pair])];
  // A deploy that built this image again would lose these arguments.
  if (buildArg.length > 0 || ssh !== undefined)
    flags.push('--label', `${EXTRA_BUILD_ARGS_LABEL}=${wanted.names.join()}`);
  if (cache === false) flags.push('--no-cache');
  if (pull) flags.push('--pull');
  if (quiet) flags.push('--quiet');
  if (ssh !== undefined) flags.push('--ssh', ssh);
  const bases = new Map([...wanted.bases].map(([name, base]) => [name, withOptions(base, options)]));
  return { ...wanted, flags, bases };
}

async function buildAll(context: Context, project: Project, only: string[], options: Options): Promise<void> {
  const { services, builds } = await project.load({
    only,
    withoutDependencies: !options.withDependencies,
    withoutFiles: true,
  });
  // A build asks the agent only for the platform of its hosts, so it also works without one.
  await project.announce().catch((error) => {
    if (!(error instanceof CommandError)) throw error;
    context.tell(
      `project ${project.stack}: no agent answers, so images are built for this machine's platform`,
    );
  });
  if (builds.length === 0) return context.tell('note: none of these services has a `build` key');
  const { buildHere } = await import('../../actions/build/images.ts');
  for (const wanted of builds) await buildHere(context, services, withOptions(wanted, options));
}

export const build: Subcommand = {
  summary: 'build images on this machine',
  refused: {
    '--builder': 'set the variable BUILDX_BUILDER',
    '--check, --print': 'use `docker compose build`',
    '-m, --memory': 'BuildKit has no memory limit',
    '--provenance, --sbom, --push':
      '`shoal compose up` sends built images to the hosts; for a registry, use `docker compose build`',
  },
  ignored: ['--parallel', '--force-rm', '--no-rm', '--compress', '--progress <type>'],
  define(command, act) {
    command
      .argument('[services...]', SERVICES_HELP)
      .option('--build-arg <name=value>', 'set a build argument (repeatable)', collect)
      .option('--no-cache', 'do not use the build cache')
      .option('--pull', 'look for newer base images')
      .option('-q, --quiet', 'hide the output of the build')
      .option('--ssh <agent>', 'SSH agent socket or key for the build, such as default')
      .option('--with-dependencies', 'also build the dependencies of the named services')
      .action((only: string[], options: Options) =>
        act((context, project) => buildAll(context, project, only, options)),
      );
  },
};
