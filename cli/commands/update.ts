/**
 * `shoal update NAME...`: changes a running service and replaces its tasks one by one, starting each new task
 * before the old one stops.
 */

import { InvalidArgumentError, Option } from 'commander';
import type { ApiEnvelope, DeployResult } from '../../protocol/base/contract/api.ts';
import type { PullChoice, ServiceSpecPatch } from '../../protocol/base/contract/spec.ts';
import {
  type BackupOptions,
  backUpFirst,
  backupQuery,
  noBackupOption,
} from '../actions/backup/before-release.ts';
import { EXIT, UsageError } from '../base/failure.ts';
import { sendAfterBackup } from '../base/words/backup-first.ts';
import { type Context, show } from '../connection/context.ts';
import { resultTable } from '../follow/results.ts';
import { authorQuery } from '../follow/shipment.ts';
import { follow, settleAll, withEarlierProblems } from '../follow/wait/changes.ts';
import { type ReleaseOptions, releaseQuery, withReleaseOptions } from '../follow/wait/settle.ts';
import { pullOption } from './arguments/pull-option.ts';
import { parseWholeNumber } from './arguments/whole-number.ts';
import { type CommandModule, collect, sameAs } from './command.ts';

interface Options extends ReleaseOptions, BackupOptions {
  image?: string;
  pull?: PullChoice;
  env?: string[];
  envAdd?: string[];
  envRm?: string[];
  replicas?: number;
  force?: boolean;
}

const parseVariable = (text: string, earlier: string[] | undefined): string[] => {
  if (!/^[^=\s]+=/.test(text)) throw new InvalidArgumentError('Expected NAME=value.');
  return collect(text, earlier);
};

/**
 * Ids of all services that the names stand for, each once. Undefined if the only name is that of a service.
 */
const severalOf = async (context: Context, names: readonly string[]): Promise<string[] | undefined> => {
  const { data } = await context.call('GET /targets/:names', { params: { names: names.join() } });
  const task = data.find(({ kind }) => kind === 'task');
  if (task)
    throw new UsageError(
      `${task.name} is a single task: use \`shoal restart\` for it, or specify the service ${task.services[0]?.name}`,
    );
  if (data.length === 1 && data[0]?.kind === 'service') return undefined;
  return [...new Set(data.flatMap(({ services }) => services.map(({ id }) => id)))];
};

async function sendUpdate(context: Context, service: string, body: ServiceSpecPatch, options: Options) {
  const params = { service };
  const query = { ...releaseQuery(options), ...(await authorQuery(context.io)), ...backupQuery(options) };
  const send = () => context.call('POST /services/:service/update', { params, body, query });
  return sendAfterBackup(send, async () => {
    const { data } = await context.call('GET /services/:service', { params });
    await backUpFirst(context, data.stack ?? '', options.timeout);
  });
}

/** Updates one service after the other. After a failure, lists the services that were already updated. */
const updateAll = async (
  context: Context,
  services: readonly string[],
  force: boolean | undefined,
  waitOptions: Options,
) => {
  const results: DeployResult[] = [];
  let last: ApiEnvelope<DeployResult> | undefined;
  try {
    for (const service of services) {
      last = await sendUpdate(context, service, { force }, waitOptions);
      results.push(last.data);
    }
  } catch (error) {
    if (last) context.tell(resultTable(context, results));
    throw error;
  }
  if (!last) throw new UsageError('no service is running in the specified stacks or on the specified hosts');
  const envelope = { ...last, data: results };
  if (!context.json || waitOptions.detach) show(context, envelope, (all) => resultTable(context, all));
  return waitOptions.detach ? EXIT.done : settleAll(context, results, waitOptions, envelope);
};

const update = async (context: Context, names: readonly string[], options: Options): Promise<number> => {
  const { image, env, envRm: envRemove, replicas, force, pull } = options;
  const envAdd = options.envAdd ? [...(env ?? []), ...options.envAdd] : env;
  const body = { image, pull, envAdd, envRemove, replicas, force };
  if (pull && image === undefined)
    throw new UsageError(
      '--pull applies only to the image that you specify with --image: add --image, or omit --pull',
    );
  const given = Object.values(body).filter((value) => value !== undefined);
  if (given.length === 0 && !options.allowDowntime)
    throw new UsageError(
      'there is nothing to change: specify --image, --env, --env-rm, --replicas or --force',
    );
  const keepsSettings = given.length === (force ? 1 : 0);
  const several = keepsSettings ? await severalOf(context, names) : undefined;
  if (several) return updateAll(context, several, force, await withEarlierProblems(context, options));
  const [service = ''] = names;
  if (names.length > 1)
    throw new UsageError('several services can only be updated with --force, without any other change');
  const waitOptions = await withEarlierProblems(context, options);
  return follow(context, sendUpdate(context, service, body, options), waitOptions);
};

export const examples: CommandModule['examples'] = [
  ['shoal update shop_web --image nginx:1.31', 'change the image, one task after the other'],
  ['shoal update shop_web --env LEVEL=debug --env-rm OLD', 'set and remove variables'],
  ['shoal update --force shop_web shop_db', 'replace every task; also works for a stack or host'],
];

export const define: CommandModule['define'] = (command, act) => {
  withReleaseOptions(command)
    .argument(
      '<names...>',
      'name of the service; with only --force or --allow-downtime, it takes the same names as `shoal restart`',
    )
    .option('--image <image>', 'run this image')
    .addOption(pullOption())
    .addOption(noBackupOption())
    .option('--env <NAME=value>', 'set an environment variable (repeatable)', parseVariable)
    .addOption(
      new Option('--env-add <NAME=value>', sameAs('shoal update --env')).argParser(parseVariable).hideHelp(),
    )
    .option('--env-rm <NAME>', 'remove an environment variable (repeatable)', collect)
    .option('--replicas <n>', 'run this many tasks', parseWholeNumber)
    .option('--force', 'replace every task even if nothing else changes')
    .action((names: string[], options: Options) => act((context) => update(context, names, options)));
};
