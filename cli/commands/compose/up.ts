/** `shoal compose up [SERVICE...]`: deploys the project or some of its services, and waits until they run. */

import { Option } from 'commander';
import type { PullChoice, ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { type BackupOptions, noBackupOption } from '../../actions/backup/before-release.ts';
import { defaultsOf } from '../../actions/defaults.ts';
import { deployFiles } from '../../actions/deploy/steps.ts';
import { EXIT, UsageError } from '../../base/failure.ts';
import type { Loaded } from '../../compose/load.ts';
import { YES_HELP } from '../../connection/consent.ts';
import type { Context } from '../../connection/context.ts';
import { messageOption, startGit } from '../../follow/shipment.ts';
import { downtimeOption } from '../../follow/wait/settle.ts';
import { pullOption } from '../arguments/pull-option.ts';
import { parseTarget } from '../arguments/scale-target.ts';
import { collect } from '../command.ts';
import { type AbortOptions, abortOnExit, readAbort, runningOnce } from './abort.ts';
import { type FollowOptions, followUntilEnd } from './attach.ts';
import { refuseBesideCompose } from './beside-compose.ts';
import { isSwitchedOn, type Project } from './project.ts';
import {
  keepOrphansOption,
  NO_GRACE_PERIOD,
  SERVICES_HELP,
  type Subcommand,
  waitTimeoutOption,
} from './subcommand.ts';

interface Options extends FollowOptions, AbortOptions, BackupOptions {
  /** false with --no-build and --no-deps */
  build?: boolean;
  deps?: boolean;
  pull?: PullChoice;
  forceRecreate?: boolean;
  renewAnonVolumes?: boolean;
  removeOrphans?: boolean;
  scale?: string[];
  yes?: boolean;
  allowDowntime?: boolean;
  message?: string;
}

/** As in Compose, `--scale` has no effect on a service of the file that is not deployed now. */
function scaled({ stack, services, alsoInFile }: Loaded, scales: readonly string[]): ServiceSpec[] {
  const specs = new Map(services.map((spec) => [spec.Name, spec]));
  for (const { service, replicas } of scales.map(parseTarget)) {
    const name = `${stack}_${service}`;
    if (alsoInFile.includes(name)) continue;
    const spec = specs.get(name);
    if (!spec) throw new UsageError(`--scale: no such service in the project ${stack}: ${service}`);
    if (!spec.Mode || !('Replicated' in spec.Mode))
      throw new UsageError(`${service} is a global service or a job, so it cannot be scaled`);
    specs.set(name, { ...spec, Mode: { Replicated: { Replicas: replicas } } });
  }
  return [...specs.values()];
}

/** Returns a text such as `web, and its dependency db`. Undefined for the whole project. */
function chosenText({ stack, services, named }: Loaded): string | undefined {
  if (named.length === 0) return undefined;
  const listed = (names: string[]): string => names.map((name) => name.slice(stack.length + 1)).join(', ');
  const others = services.map(({ Name }) => Name).filter((name) => !named.includes(name));
  if (others.length === 0) return listed(named);
  const whose = named.length === 1 ? 'its' : 'their';
  return `${listed(named)}, and ${whose} ${others.length === 1 ? 'dependency' : 'dependencies'} ${listed(others)}`;
}

export async function bringUp(
  context: Context,
  project: Project,
  only: string[],
  options: Options,
): Promise<number> {
  const { scale = [] } = options;
  const removesOrphans = options.removeOrphans ?? isSwitchedOn(context.io.env['COMPOSE_REMOVE_ORPHANS']);
  const git = startGit(context.io, context.io.cwd);
  const loaded = await project.load({ only, withoutDependencies: options.deps === false });
  const followed = only.length > 0 ? loaded.named : loaded.services.map(({ Name }) => Name);
  const abort = readAbort(project.stack, followed, options);
  const services = scaled(loaded, scale).map((spec) =>
    abort?.names.includes(spec.Name) ? runningOnce(spec) : spec,
  );
  await project.announce(chosenText(loaded));
  await refuseBesideCompose(context, project);
  const since = Date.now();
  const code = await deployFiles(
    context,
    { ...loaded, services },
    {
      ...defaultsOf('compose', 'deploy'),
      build: options.build,
      pull: options.pull,
      backup: options.backup,
      renew: options.forceRecreate || options.renewAnonVolumes || abort !== null,
      renewAnonymous: options.renewAnonVolumes,
      detach: abort !== null,
      yes: options.yes,
      allowDowntime: options.allowDowntime,
      message: options.message,
      git,
      prune: removesOrphans,
      pruneFlag: '--remove-orphans',
      timeout: options.waitTimeout,
      isEdited: scale.length > 0 || abort !== null,
    },
  );
  if (code !== EXIT.done || options.detach || options.wait) return code;
  const verdict = abort ? (signal: AbortSignal) => abortOnExit(context, services, abort, signal) : undefined;
  return followUntilEnd(context, project, followed, since, options, verdict);
}

export const up: Subcommand = {
  summary: 'deploy services, wait until they run, and follow their logs',
  refused: {
    '--always-recreate-deps': 'name the dependencies too, and add --force-recreate',
    '--attach, --attach-dependencies, --no-attach': 'use -d, and then `shoal compose logs -f SERVICE`',
    '--no-recreate': '`shoal compose start` starts services without updating them',
    '--no-start': 'a host creates a container only when it starts it',
    ...NO_GRACE_PERIOD,
    '-w, --watch': 'run `shoal compose up -d --build` after a change',
  },
  ignored: ['--menu', '--quiet-build', '--quiet-pull'],
  define(command, act) {
    command
      .argument('[services...]', SERVICES_HELP)
      .option('-d, --detach', 'end once the services run, instead of following their logs')
      .option('--wait', 'the same as --detach')
      .addOption(waitTimeoutOption())
      .addOption(downtimeOption())
      .addOption(messageOption())
      .option('--build', 'build images, even those that already exist on this machine')
      .option('--no-build', 'build no images')
      .addOption(pullOption())
      .addOption(noBackupOption())
      .option('--no-deps', 'leave the dependencies of the named services alone')
      .option('--force-recreate', 'replace the containers even if nothing has changed')
      .option('-V, --renew-anon-volumes', 'replace the containers, and give them empty anonymous volumes')
      .option(
        '--abort-on-container-exit',
        "run new containers without restarts, stop all when one exits, and end with its exit code; an awaited job that succeeds doesn't count",
      )
      .option('--abort-on-container-failure', 'the same, but only for an exit code other than 0')
      .option('--exit-code-from <service>', 'abort in that way, and end with the exit code of this service')
      .addOption(keepOrphansOption())
      .option('--remove-orphans', 'remove services that the compose files no longer have')
      // The agent's messages advise `--prune`, the flag of `shoal deploy`, so accept it here too.
      .addOption(new Option('--prune').implies({ removeOrphans: true }).hideHelp())
      .option(
        '--scale <service=number>',
        'run this many replicas, whatever the file says (repeatable)',
        collect,
      )
      .option('-y, --yes', YES_HELP)
      .option('--timestamps', 'print the time of each log line')
      .option('--no-log-prefix', 'omit the task and host before each log line')
      .option('--no-color', 'print the logs without colours')
      .action((only: string[], options: Options) =>
        act((context, project) => bringUp(context, project, only, options)),
      );
  },
};
