/**
 * `shoal deploy [-f FILE]... [STACK]`: translates compose files, deploys their services, and waits until they
 * run.
 */

import { dirname, resolve } from 'node:path';
import { Option } from 'commander';
import { stackNameFault } from '../../protocol/base/formats/stack-name.ts';
import { noBackupOption } from '../actions/backup/before-release.ts';
import { defaultsOf } from '../actions/defaults.ts';
import { checkMayShowValues } from '../actions/deploy/dry-run.ts';
import { loadFiles } from '../actions/deploy/load-files.ts';
import { type DeployOptions, deployFiles } from '../actions/deploy/steps.ts';
import { UsageError } from '../base/failure.ts';
import type { ProjectNames } from '../compose/names.ts';
import { YES_HELP } from '../connection/consent.ts';
import type { Context } from '../connection/context.ts';
import { startGit } from '../follow/shipment.ts';
import { withReleaseOptions } from '../follow/wait/settle.ts';
import { parseExpiry } from './arguments/expiry.ts';
import { pullOption } from './arguments/pull-option.ts';
import { type CommandModule, collect, sameAs } from './command.ts';

interface Options extends DeployOptions {
  stack?: string;
  file?: string[];
  envFile?: string[];
  profile?: string[];
  only?: string[];
  check?: boolean;
}

/** Returns the project of the files, if `name` is one of its services and not its own name. */
async function projectWithService(
  context: Context,
  name: string,
  options: Options,
): Promise<ProjectNames | null> {
  const { readNames } = await import('../compose/names.ts');
  const { cwd, env } = context.io;
  const project = readNames({ files: options.file, envFiles: options.envFile, cwd, env });
  return project?.services.includes(name) && project.stack !== name ? project : null;
}

/** A check cannot refuse the name, since only a mesh knows whether a stack has it too. */
async function serviceNameNotes(context: Context, options: Options): Promise<string[]> {
  const { stack } = options;
  if (stack === undefined || !(await projectWithService(context, stack, options))) return [];
  return [
    `${stack} is a service, but this argument names the stack: if you mean the service, write --only ${stack} instead`,
  ];
}

/**
 * A user of Compose means one service by `shoal deploy web`, which would run the whole file a second time.
 */
async function refuseServiceName(context: Context, name: string, options: Options): Promise<void> {
  const project = await projectWithService(context, name, options);
  if (!project) return;
  const { data: services } = await context.call('GET /services', {});
  const stacks = services.map(({ stack }) => stack);
  if (stacks.includes(name) || !stacks.includes(project.stack)) return;
  const { composeCommand } = await import('./compose/project.ts');
  const one = composeCommand(options, `up -d ${name}`);
  const whole = composeCommand(options, `-p ${name} up -d`);
  throw new UsageError(
    `${name} is a service of the stack ${project.stack}, but this argument names a stack: \`${one}\` deploys that service, and \`${whole}\` deploys the whole file as a second stack`,
  );
}

async function deploy(context: Context, options: Options): Promise<number> {
  if (options.showValues) {
    if (!options.dryRun) throw new UsageError('--show-values only applies to a plan: add --dry-run');
    await checkMayShowValues(context);
  }
  const { stack, only, file: files, envFile: envFiles, profile: profiles } = options;
  const git = options.check
    ? undefined
    : startGit(context.io, resolve(context.io.cwd, dirname(files?.[0] ?? '.')));
  if (stack !== undefined) {
    if (/\.ya?ml$/i.test(stack))
      throw new UsageError(`${stack} is a file, not the name of a stack: write -f ${stack}`);
    const fault = stackNameFault(stack);
    if (fault !== undefined) throw new UsageError(fault);
    if (!options.check) await refuseServiceName(context, stack, options);
  }
  const { cwd, env } = context.io;
  const mountsFolders = options.mountsFolders || options.replaceCompose;
  const loaded = await loadFiles({ mountsFolders, stack, only, files, envFiles, profiles, cwd, env });
  if (!options.check) return deployFiles(context, loaded, { ...options, git });
  // The check loads the core, which would slow down every deploy.
  const { checkFiles } = await import('../actions/deploy/check.ts');
  return checkFiles(context, loaded, options, await serviceNameNotes(context, options));
}

export const examples: CommandModule['examples'] = [
  ['shoal deploy', "deploy this folder's compose.yaml"],
  [
    'shoal deploy -f shop.yml -f live.yml shop',
    'deploy two files as one stack; the later file overrides the earlier one',
  ],
  ['shoal deploy --only web', 'deploy one service and its dependencies, and leave the others alone'],
  ['shoal deploy --prune -f shop.yml', 'also remove services that the file no longer has'],
  ['shoal deploy --check', 'find mistakes in the file, without a server'],
  ['shoal deploy --dry-run -f shop.yml', 'show what would change and where it would run, and change nothing'],
  ['shoal deploy --replace-compose', "replace this folder's running Compose project, and keep its data"],
  ['shoal deploy -d -f shop.yml', 'do not wait until the tasks are running'],
];

export const define: CommandModule['define'] = (command, act) => {
  withReleaseOptions(command)
    .argument('[stack]', "name of the stack (default: `name:` in the file, else the folder's name)")
    .option(
      '-f, --file <file>',
      'compose file, - for standard input; later files override earlier ones (repeatable)',
      collect,
    )
    // The flag of `docker stack deploy`.
    .addOption(
      new Option('-c, --compose-file <file>', sameAs('shoal deploy --file')).argParser(collect).hideHelp(),
    )
    .addOption(
      new Option('--only <service>', 'deploy only this service and its dependencies (repeatable)')
        .argParser(collect)
        .conflicts('replaceCompose'),
    )
    .option('--profile <name>', 'also deploy services of this profile, * for all (repeatable)', collect)
    .option(
      '--env-file <file>',
      'file with variables for the compose files, instead of .env (repeatable)',
      collect,
    )
    .option(
      '--prune',
      'remove services of this stack that the files no longer have, or whose profile is not active',
    )
    .option('--build', 'build all images, even if their sources are unchanged or you supplied them')
    .option(
      '--no-build',
      'build no images: keep the current build, unless this machine has one of these sources, you have built another, or the named `image` has changed',
    )
    .addOption(pullOption())
    .addOption(noBackupOption())
    .option(
      '--replace-compose',
      'stop the Compose project of the same name, and restart it if the new tasks fail',
    )
    .addOption(
      new Option(
        '--expires <duration>',
        'delete this new stack and its volumes after this much time without a deploy, such as 7d; `never` cancels the expiry',
      )
        .argParser((text) => (text === 'never' ? text : parseExpiry(text)))
        .conflicts('replaceCompose'),
    )
    .addOption(
      new Option('--check', 'only check the files, which needs no server').conflicts([
        'dryRun',
        'replaceCompose',
      ]),
    )
    .option('-y, --yes', YES_HELP)
    .option('--dry-run', 'show what would happen, and change nothing')
    .option(
      '--show-values',
      'with --dry-run, for admins: print the values of variables, commands and labels, unless they look like passwords',
    )
    .option('--verbose', 'also print the notes that need no action, and every step of the progress')
    .action(
      (stack: string | undefined, { composeFile, ...options }: Options & { composeFile?: string[] }) => {
        const file = composeFile ? [...composeFile, ...(options.file ?? [])] : options.file;
        return act((context) =>
          deploy(context, { ...defaultsOf('shoal', 'deploy'), ...options, stack, file }),
        );
      },
    );
};
