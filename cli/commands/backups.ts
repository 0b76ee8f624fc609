/** `shoal backups [ls|run|set|unset]`: sets up backups on a schedule, lists them, or makes one now. */

import { calendar } from '../../agent/base/system/calendar.ts';
import type { BackupInfo } from '../../protocol/base/contract/backups.ts';
import {
  describeBackupSchedule,
  describeBackups,
  describeRetention,
  truncateToSeconds,
} from '../../protocol/base/formats/backups.ts';
import { formatBytes } from '../../protocol/base/text/bytes.ts';
import { backupFigures } from '../actions/backup/before-release.ts';
import { type SetOptions, setBackups, unsetBackups, withSetOptions } from '../actions/backup/set.ts';
import { type ChoiceOptions, readChoice, withRepositoryOptions } from '../actions/recover/choice.ts';
import { listRepository } from '../actions/recover/list.ts';
import { badRequest, CommandError } from '../base/failure.ts';
import { count, oneLine, type Style, since } from '../base/output/output.ts';
import { type Cell, table } from '../base/output/table.ts';
import { type Context, show } from '../connection/context.ts';
import { showOperation } from '../follow/operation.ts';

import type { CommandModule } from './command.ts';

const NONE = 'no stack or volume has scheduled backups: set them up with `shoal backups set ADDRESS`';

const stateCell = ({ state }: BackupInfo, { good, bad }: Style): Cell =>
  state === 'new' || state === 'running' ? state : { text: state, paint: state === 'ok' ? good : bad };

const remarksOf = ({ name, error, last, leftOut, isHeld }: BackupInfo): string[] =>
  [
    ...(error === null ? [] : [isHeld ? error : `the last attempt failed: ${error}`]),
    ...(last?.warning ? [`old backups were not deleted: ${last.warning}`] : []),
    ...(last?.deleted?.length ? [`the last backup deleted ${describeBackups(last.deleted)}`] : []),
    ...leftOut.map((one) => `${one.name} is not included, since ${one.why}`),
  ].map((line) => oneLine(`${name}: ${line}`));

function overview(all: readonly BackupInfo[], style: Style): string {
  const rows = all.map((one) => [
    one.name,
    one.kind,
    stateCell(one, style),
    one.last ? `${since(one.last.at)} ago` : 'never',
    one.last && one.kind !== 'mesh' ? formatBytes(one.last.bytes) : '',
    String(one.count),
    one.next === null ? '' : `${calendar.localTime(one.next, one.timezone)} ${one.timezone}`,
    one.to,
  ]);
  const head = ['name', 'kind', 'state', 'last', 'size', 'kept', 'next', 'to'];
  return [table(head, rows, style), ...all.flatMap(remarksOf)].join('\n');
}

const supersededText = (volumes?: string[]): string =>
  volumes ? ` (superseded for ${volumes.join(', ')})` : ' (superseded)';

function details(info: BackupInfo, style: Style): string {
  const { volumes, keep, backups } = info;
  const rows = backups.map(({ id, at, dataAt, isSuperseded, supersededFor, isBeforeRelease }) => [
    id.slice(0, 8),
    truncateToSeconds(at),
    dataAt ? truncateToSeconds(dataAt) : '',
    `${since(dataAt ?? at)}${isBeforeRelease ? ' (before a release)' : ''}${isSuperseded ? supersededText(supersededFor) : ''}`,
  ]);
  const more = info.count - backups.length;
  return [
    overview([info], style),
    '',
    `volumes:  ${volumes.join(', ') || 'none'}`,
    `schedule: ${describeBackupSchedule(info)}`,
    `keep:     ${describeRetention(keep)}`,
    '',
    rows.length === 0
      ? 'this mesh has made no backups yet'
      : table(['backup', 'time', 'data of', 'age'], rows, style),
    ...(more > 0 ? [`and ${count(more, 'older backup')}`] : []),
  ].join('\n');
}

async function list(context: Context, name: string | undefined, options: ChoiceOptions): Promise<void> {
  const { from } = await readChoice(context, options);
  if (from) return listRepository(context, from, name);
  const { style } = context;
  if (name === undefined)
    return show(context, await context.call('GET /backups', {}), (all) =>
      all.length === 0 ? NONE : overview(all, style),
    );
  const envelope = await context.call('GET /backups/:name', { params: { name } });
  show(context, { ...envelope, data: [envelope.data] }, () => details(envelope.data, style));
}

function madeText(info: BackupInfo): string {
  const what =
    info.kind === 'mesh' ? "the mesh's settings, users and secrets" : `${info.name}: ${backupFigures(info)}`;
  return [`made backup ${info.last?.id.slice(0, 8)} of ${what}`, ...remarksOf(info)].join('\n');
}

const backUp = (context: Context, name: string, init: boolean) =>
  showOperation(context, context.operation('POST /backups/:name/run', { params: { name }, body: { init } }));

async function run(context: Context, name: string, init: boolean): Promise<void> {
  show(context, await backUp(context, name, init), madeText);
}

/** One failure does not stop the other backups. The mesh's backup includes its stacks, and comes last. */
async function runAll(context: Context, init: boolean): Promise<void> {
  const { data: before } = await context.call('GET /backups', {});
  if (before.length === 0) throw badRequest(NONE);
  const own = before.filter(({ isOfMesh }) => !isOfMesh);
  const failures: CommandError[] = [];
  for (const { name } of [...own, ...before.filter(({ kind }) => kind === 'mesh')])
    await backUp(context, name, init).catch((error) => {
      if (!(error instanceof CommandError) || error.code !== 'NOT_RUNNING') throw error;
      failures.push(error);
    });
  const envelope = await context.call('GET /backups', {});
  const made = envelope.data.filter(({ last }) => last && !before.some((one) => one.last?.id === last.id));
  const failure = failures.pop();
  if (made.length > 0 && !(failure && context.json))
    show(context, { ...envelope, data: made }, () => made.map(madeText).join('\n'));
  for (const { message } of failures) context.tell(`shoal: ${message}`);
  if (failure) throw failure;
}

export const examples: CommandModule['examples'] = [
  ['shoal backups set /mnt/backups', 'back up the whole mesh every night, prompting for a password'],
  ['shoal backups ls', 'list the stacks and volumes that have backups, with the age of the last one'],
  ['shoal backups ls shop', 'list the backups of one stack or volume'],
  ['shoal backups run shop', 'make a backup now'],
];

export const define: CommandModule['define'] = (command, act) => {
  command.helpCommand('help [command]', 'show the help of a command');
  withRepositoryOptions(command.command('ls', { isDefault: true }))
    .description('list the scheduled backups')
    .argument('[stack|volume]', 'only this stack or volume, with each of its backups')
    .action((name: string | undefined, options: ChoiceOptions) =>
      act((context) => list(context, name, options)),
    );
  command
    .command('run')
    .description('run a backup now and wait for it, without deleting older backups')
    .argument('[stack|volume]', 'a name from `shoal backups ls` (default: all)')
    .option('--init', 'create the backup repository again if it no longer exists')
    .action((name: string | undefined, { init = false }: { init?: boolean }) =>
      act((context) => (name === undefined ? runAll(context, init) : run(context, name, init))),
    );
  withSetOptions(command.command('set'))
    .description("back up the mesh's settings, and each stack without its own `backup`, to one repository")
    .argument(
      '<address>',
      's3:HOST/BUCKET/PATH, sftp:USER@HOST:/PATH, or a folder that all operator hosts share',
    )
    .action((to: string, options: SetOptions) => act((context) => setBackups(context, to, options)));
  command
    .command('unset')
    .description('stop the backups that `set` has started, without deleting any')
    .action(() => act(unsetBackups));
};
