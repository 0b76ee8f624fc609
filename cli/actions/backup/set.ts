/** `shoal backups set` and `unset`: set one backup repository for the whole mesh, or turn its backups off. */
import { type Command, InvalidArgumentError } from 'commander';
import {
  type BackupRetention,
  KEEP_RULES,
  type MeshBackupResult,
  type ResticRepo,
} from '../../../protocol/base/contract/backups.ts';
import {
  DEFAULT_BACKUP_CRON,
  DEFAULT_RETENTION,
  describeBackupSchedule,
  describeRetention,
  MAX_RETENTION,
  repositoryFault,
} from '../../../protocol/base/formats/backups.ts';
import { UsageError } from '../../base/failure.ts';
import { type Context, show } from '../../connection/context.ts';
import { showOperation } from '../../follow/operation.ts';
import { tellResults } from '../../follow/results.ts';
import { askHidden } from '../files/read.ts';
import { type RepositoryOptions, readRepository } from './repository.ts';

export interface SetOptions extends RepositoryOptions {
  schedule?: string;
  timezone?: string;
  keep?: BackupRetention | 'all';
  exclude?: string[];
  beforeRelease?: boolean;
  init?: boolean;
}

/** Also reads the form in which `shoal backups ls` shows the rules. */
export function parseKeep(text: string): BackupRetention | 'all' {
  if (text === 'all') return text;
  const keep: BackupRetention = {};
  for (const part of text.split(',')) {
    const [, word = 'last', digits] = /^(?:([a-z]+)[=: ] *)?(\d+)$/.exec(part.trim()) ?? [];
    const rule = KEEP_RULES.find((one) => one === word);
    const count = Number(digits ?? 0);
    if (!rule || rule in keep || count < 1 || count > MAX_RETENTION)
      throw new InvalidArgumentError('expected a number of backups, rules such as daily=7,weekly=4, or all');
    keep[rule] = count;
  }
  return keep;
}

export const withSetOptions = (command: Command): Command =>
  command
    .option(
      '--password-file <file>',
      'file with the password that encrypts the backups; - is standard input (default: ask)',
    )
    .option('--credentials-file <file>', 'file with the S3 keys or the SSH key')
    .option('--schedule <cron>', `when to back up (at first: "${DEFAULT_BACKUP_CRON}")`)
    .option('--timezone <zone>', 'time zone of the schedule (at first: UTC)')
    .option(
      '--keep <rules>',
      `backups to keep: a number, rules such as daily=7,weekly=4, or all (at first: ${describeRetention(DEFAULT_RETENTION)})`,
      parseKeep,
    )
    .option(
      '--exclude <volume>',
      'leave out a volume or bind mount; can be repeated, and "" empties the list',
      (name: string, names: string[] = []) => [...names, name].filter(Boolean),
    )
    .option('--before-release', 'also back up a stack before its containers change or a job runs again')
    .option('--no-before-release', 'stop backing up before releases')
    .option('--restic-image <image>', 'restic image to use')
    .option('--init', 'create the backup repository again if it no longer exists');

/** Asks twice, since a typing error would show only when all hosts are lost. */
async function askTwice(context: Context, prompt: string): Promise<string> {
  const password = await askHidden(context, prompt);
  if (password === (await askHidden(context, 'Repeat the password'))) return password;
  throw new UsageError('the passwords differ: try again');
}

async function readNewRepository(context: Context, to: string, options: SetOptions): Promise<ResticRepo> {
  const fault = repositoryFault(to);
  if (fault !== null) throw new UsageError(fault);
  return await readRepository(context, to, options, askTwice);
}

const setText = ({ settings, stacks }: MeshBackupResult): string =>
  [
    `backups of the mesh go to ${settings.to}`,
    `stacks:   ${stacks.join(', ') || 'none yet'}`,
    `schedule: ${describeBackupSchedule(settings)}`,
    `keep:     ${describeRetention(settings.keep ?? null)}`,
  ].join('\n');

const ADVICE = [
  'keep the address, password and credentials outside of this mesh: nothing can be restored without them, and they give access to every secret',
  'run `shoal backups run` to make a backup now',
];

export async function setBackups(context: Context, to: string, options: SetOptions): Promise<void> {
  const { schedule, timezone, keep, exclude, beforeRelease, init } = options;
  const repository = await readNewRepository(context, to, options);
  const rules = keep === 'all' ? null : keep;
  const body = { repository, schedule, timezone, keep: rules, exclude, beforeRelease, init };
  const envelope = await showOperation(context, context.operation('POST /backups', { body }));
  show(context, envelope, setText);
  if (!context.json) tellResults(context, [{ notes: ADVICE }, envelope.data]);
}

export async function unsetBackups(context: Context): Promise<void> {
  const envelope = await context.call('DELETE /backups', {});
  show(context, envelope, ({ to }) => `the mesh is no longer backed up; the repository at ${to} is kept`);
}
