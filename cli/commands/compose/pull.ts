/**
 * `shoal compose pull [SERVICE...]`: finds the newest images of the project's tags. The next `up` gives them
 * to the services, also to those with data.
 */
import { familiarImageName } from '../../../protocol/base/formats/image-name.ts';
import { NoDocker, runDocker } from '../../actions/build/docker.ts';
import { EXIT } from '../../base/failure.ts';
import { oneLine } from '../../base/output/output.ts';
import { table } from '../../base/output/table.ts';
import type { ImageBuild } from '../../compose/resolve/builds.ts';
import { type Context, show } from '../../connection/context.ts';
import type { Project } from './project.ts';
import { SERVICES_HELP, type Subcommand } from './subcommand.ts';

interface Options {
  quiet?: boolean;
  includeDeps?: boolean;
  ignoreBuildable?: boolean;
  ignorePullFailures?: boolean;
}

/** `up` prefers this machine's copy of an image that has a `build`, so that copy must be the new one. */
async function pullHere(context: Context, { image }: ImageBuild): Promise<void> {
  try {
    const { code, err } = await runDocker(context.io, { args: ['pull', '--quiet', image] });
    if (code !== 0)
      context.tell(`note: ${image} was not pulled, so it has to be built: ${oneLine(err.trim())}`);
  } catch (error) {
    // Without Docker there is no copy that could be old.
    if (!(error instanceof NoDocker)) throw error;
  }
}

async function checkTags(
  context: Context,
  project: Project,
  only: string[],
  options: Options,
): Promise<number> {
  const { stack, services, builds } = await project.load({
    only,
    withoutDependencies: !options.includeDeps,
    withoutFiles: true,
  });
  await project.announce();
  for (const build of builds) if (build.isNamed && !options.ignoreBuildable) await pullHere(context, build);
  const pulled = services.filter(({ TaskTemplate }) =>
    builds.every(({ image }) => image !== familiarImageName(TaskTemplate.ContainerSpec.Image)),
  );
  if (pulled.length === 0) return EXIT.done;
  const envelope = await context.call('POST /deploy/tags', {
    body: { stack, services: pulled },
  });
  const found = envelope.data.flatMap(({ image, digest }) => (digest === null ? [] : [[image, digest]]));
  if (context.json || (found.length > 0 && !options.quiet))
    show(context, envelope, () => table(['image', 'digest'], found, context.style));
  const failed = envelope.data.filter(({ digest }) => digest === null);
  for (const { image, why } of failed)
    context.tell(`shoal: ${image} cannot be pulled: ${oneLine(why ?? '')}`);
  return failed.length === 0 || options.ignorePullFailures ? EXIT.done : EXIT.failed;
}

export const pull: Subcommand = {
  summary: 'ask for the newest images; hosts pull them at the next `up`',
  refused: { '--policy': 'set pull_policy in the compose file, or use `shoal compose up -d --pull missing`' },
  define(command, act) {
    command
      .argument('[services...]', SERVICES_HELP)
      .option('-q, --quiet', 'print only failures')
      .option('--include-deps', 'also check the dependencies of the named services')
      .option('--ignore-buildable', 'skip images that have a `build`')
      .option('--ignore-pull-failures', 'end with exit code 0 even if an image cannot be pulled')
      .action((only: string[], options: Options) =>
        act((context, project) => checkTags(context, project, only, options)),
      );
  },
};
