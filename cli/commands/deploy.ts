/** `shoal deploy [-f FILE]... [STACK]`: translates compose files, deploys their services, and waits until they run. */

import { Option } from 'commander';
import type { DeployResult } from '../../protocol/base/contract/api.ts';
import type { PullChoice, ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { lockText } from '../../protocol/base/formats/access.ts';
import { stackFault } from '../../protocol/base/formats/stack-name.ts';
import { wantedOf } from '../../protocol/base/wait/standing.ts';
import { parseExpiry } from '../arguments/expiry.ts';
import { pullOption } from '../arguments/pull-option.ts';
import { ComposeError } from '../compose/report.ts';
import type { ImageBuild } from '../compose/resolve/builds.ts';
import { type Context, show } from '../context.ts';
import { storeFile, wayBack } from '../deploy/after-deploy.ts';
import { withClientProxies } from '../deploy/client-proxies.ts';
import { showPlan } from '../deploy/dry-run.ts';
import { checkExternalNetworks } from '../deploy/external-networks.ts';
import { tellFileNotes } from '../deploy/file-notes.ts';
import { foldNotes } from '../deploy/fold-notes.ts';
import { foreignBackupNotes } from '../deploy/foreign-backups.ts';
import { tellLeftovers, tellPruned } from '../deploy/left-out.ts';
import { checkLocalFiles } from '../deploy/local-files.ts';
import { refuseOldAgent } from '../deploy/old-agent.ts';
import { replaceCompose } from '../deploy/replace-compose.ts';
import { listUnnamed, tellUnnamed } from '../deploy/unnamed-notes.ts';
import { untilLocked } from '../domains/locks.ts';
import { recordNotes } from '../domains/records.ts';
import { CommandError, EXIT, UsageError } from '../failure.ts';
import { createDetails, type Details } from '../output/details.ts';
import { oneLine } from '../output/output.ts';
import { table } from '../output/table.ts';
import { monitorQuery, type ReleaseOptions, settle, withReleaseOptions } from '../wait/settle.ts';
import { type CommandModule, collect, sameAs } from './command.ts';

type Options = {
  file?: string[];
  envFile?: string[];
  profile?: string[];
  prune?: boolean;
  pull?: PullChoice;
  dryRun?: boolean;
  verbose?: boolean;
  expires?: number | 'never';
  replaceCompose?: boolean;
  /** false: `--no-build` */
  build?: boolean;
} & ReleaseOptions;

/** Reads the compose files. The parser is imported here, since it would slow down every other command. */
const load = async ({ io }: Context, stack: string | undefined, { file, envFile, profile }: Options) => {
  const { loadCompose } = await import('../compose/load.ts');
  if (stack !== undefined && /\.ya?ml$/i.test(stack))
    throw new UsageError(`${stack} is a file, not the name of a stack: write -f ${stack}`);
  const fault = stack === undefined ? undefined : stackFault(stack);
  if (fault !== undefined) throw new UsageError(fault);
  try {
    return loadCompose({
      files: file,
      envFiles: envFile,
      profiles: profile,
      stack,
      cwd: io.cwd,
      env: io.env,
    });
  } catch (error) {
    if (error instanceof ComposeError) throw new CommandError({ code: 'BAD_SPEC', message: error.message });
    throw error;
  }
};

/** Prints the agent's notes on its results. With `--json` they are in the document. */
export const tellResults = (context: Context, results: readonly Pick<DeployResult, 'notes'>[]): void => {
  for (const note of foldNotes(results.flatMap(({ notes = [] }) => notes)))
    context.tell(`note: ${oneLine(note)}`);
};

/** Holds back only the notes that the agent has marked as information. An agent of 0.4 marks none. */
const tellDeployed = (context: Context, details: Details, results: readonly DeployResult[]): void => {
  const info = results.flatMap(({ infoNotes = [] }) => infoNotes);
  const all = results.flatMap(({ notes = [] }) => notes);
  tellResults(context, [{ notes: all.filter((note) => !info.includes(note)) }]);
  for (const note of foldNotes(info)) details.tell(`note: ${oneLine(note)}`);
};

export const resultTable = (context: Context, results: readonly DeployResult[]): string => {
  const rows = results.map(({ service, result, changed, changes }) => [
    service,
    result,
    changes?.join('; ') ?? changed.join(', '),
  ]);
  return table(['service', 'result', 'changed'], rows, context.style);
};

/** Builds images only if the files ask for any. A dry run builds none. */
const withBuilt = async (
  context: Context,
  services: ServiceSpec[],
  builds: readonly ImageBuild[],
  { build, dryRun = false }: Options,
): Promise<ServiceSpec[]> => {
  if (builds.length === 0) return services;
  const { buildImages } = await import('../build/images.ts');
  const mode = build === undefined ? 'missing' : build ? 'always' : 'never';
  return buildImages(context, services, builds, { mode, isDry: dryRun });
};

const carryOut = async (
  context: Context,
  details: Details,
  stackName: string | undefined,
  options: Options,
): Promise<number> => {
  const loaded = await load(context, stackName, options);
  const { stack, services: written, files, builds, binds, externalNetworks, notes } = loaded;
  tellFileNotes(context, details, notes);
  await refuseOldAgent(context);
  await checkExternalNetworks(context, stack, written, externalNetworks);
  const given = withClientProxies(context, stack, written);
  const { prune, pull, expires } = options;
  const rest = { stack, ...(files.length > 0 && { files }), ...(prune && { prune }) };
  await checkLocalFiles(context, { ...rest, services: given }, binds);
  const services = await withBuilt(context, given, builds, options);
  const body = {
    ...rest,
    services,
    ...(pull && { pull }),
    ...(expires && { expiresMs: expires === 'never' ? null : expires }),
  };
  const store = async () =>
    tellResults(context, [{ notes: await storeFile(context, stack, loaded.merged(services)) }]);
  const locked = services.flatMap((spec) => (lockText(spec) === undefined ? [] : spec.Name));
  const confirm = () =>
    locked.length > 0 ? untilLocked(context, ({ name }) => locked.includes(name)) : EXIT.done;
  if (prune) await tellPruned(context, stack, loaded.inactive);
  if (options.replaceCompose) {
    const request = { ...body, timeoutMs: options.timeout, ...monitorQuery(options), dryRun: options.dryRun };
    const code = await replaceCompose(context, request, options.detach ?? false, (results) =>
      resultTable(context, results),
    );
    if (!options.dryRun && !options.detach) await store();
    return code || (options.dryRun ? EXIT.done : confirm());
  }
  if (options.dryRun) return showPlan(context, body);
  const unnamed = options.detach ? null : await listUnnamed(context);
  const envelope = await context.call('POST /deploy', { body, query: monitorQuery(options) });
  if (!context.json) tellDeployed(context, details, envelope.data);
  tellLeftovers(context, envelope.notInFile ?? [], loaded.inactive);
  if (!context.json || options.detach) show(context, envelope, (results) => resultTable(context, results));
  await store();
  const foreign = foreignBackupNotes(context, stack, services, envelope.data);
  const code = options.detach
    ? EXIT.done
    : await settle(context, wantedOf(services, envelope.data), { ...options, details }, envelope, () =>
        wayBack(context, stack, envelope.data),
      );
  if (!options.detach) await tellUnnamed(context, unnamed, envelope.data);
  const ofRecords = options.detach ? [] : await recordNotes(context, services);
  tellResults(context, [{ notes: [...(await foreign), ...ofRecords] }]);
  return (await confirm()) || code;
};

const deploy = async (context: Context, stack: string | undefined, options: Options): Promise<number> => {
  const details = createDetails(context, Boolean(options.verbose || options.dryRun));
  try {
    const code = await carryOut(context, details, stack, options);
    if (code !== EXIT.done) details.release();
    return code;
  } catch (error) {
    details.release();
    throw error;
  }
};

export const examples: CommandModule['examples'] = [
  ['shoal deploy', "deploy this folder's compose.yaml"],
  [
    'shoal deploy -f shop.yml -f live.yml shop',
    'deploy two files as one stack; the later file overrides the earlier one',
  ],
  ['shoal deploy --prune -f shop.yml', 'also remove services that the file no longer has'],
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
    .option('--build', 'build all images, even those that already exist on this machine')
    .option(
      '--no-build',
      'build no images: keep the current build, or run the named `image` if that has changed',
    )
    .addOption(pullOption())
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
    .option('--dry-run', 'show what would happen, and change nothing')
    .option('--verbose', 'also print the notes that need no action, and every step of the progress')
    .action(
      (stack: string | undefined, { composeFile, ...options }: Options & { composeFile?: string[] }) => {
        const file = composeFile ? [...composeFile, ...(options.file ?? [])] : options.file;
        return act((context) => deploy(context, stack, { ...options, file }));
      },
    );
};
