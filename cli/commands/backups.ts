/** `shoal backups [ls|run]`: lists the backups on a schedule, or makes one now. */
import { calendar } from '../../agent/base/system/calendar.ts';
import type { BackupInfo } from '../../protocol/base/contract/backups.ts';
import { deletedText, keepText, secondOf } from '../../protocol/base/formats/backups.ts';
import { bytes } from '../../protocol/base/text/bytes.ts';
import { type Context, show } from '../context.ts';
import { showOperation } from '../output/operation.ts';
import { count, oneLine, type Style, since, span } from '../output/output.ts';
import { type Cell, table } from '../output/table.ts';

import type { CommandModule } from './command.ts';

const stateCell = ({ state }: BackupInfo, { good, bad }: Style): Cell =>
  state === 'new' || state === 'running' ? state : { text: state, paint: state === 'ok' ? good : bad };

const remarksOf = ({ name, error, last, leftOut }: BackupInfo): string[] =>
  [
    ...(error === null ? [] : [`the last attempt failed: ${error}`]),
    ...(last?.warning ? [`old backups were not deleted: ${last.warning}`] : []),
    ...(last?.deleted?.length ? [`the last backup deleted ${deletedText(last.deleted)}`] : []),
    ...leftOut.map((one) => `${one.name} is not included, since ${one.why}`),
  ].map((line) => oneLine(`${name}: ${line}`));

function overview(all: readonly BackupInfo[], style: Style): string {
  const rows = all.map((one) => [
    one.name,
    one.kind,
    stateCell(one, style),
    one.last ? `${since(one.last.at)} ago` : 'never',
    one.last ? bytes(one.last.bytes) : '',
    String(one.count),
    one.next === null ? '' : `${calendar.localTime(one.next, one.timezone)} ${one.timezone}`,
    one.to,
  ]);
  const head = ['name', 'kind', 'state', 'last', 'size', 'kept', 'next', 'to'];
  return [table(head, rows, style), ...all.flatMap(remarksOf)].join('\n');
}

function details(info: BackupInfo, style: Style): string {
  const { volumes, schedule, timezone, keep, backups } = info;
  const rows = backups.map(({ id, at, dataAt }) => [
    id.slice(0, 8),
    secondOf(at),
    dataAt ? secondOf(dataAt) : '',
    since(dataAt ?? at),
  ]);
  const more = info.count - backups.length;
  return [
    overview([info], style),
    '',
    `volumes:  ${volumes.join(', ') || 'none'}`,
    `schedule: ${schedule} (${timezone})`,
    `keep:     ${keepText(keep)}`,
    '',
    rows.length === 0 ? 'no backups yet' : table(['backup', 'time', 'data of', 'age'], rows, style),
    ...(more > 0 ? [`and ${count(more, 'older backup')}`] : []),
  ].join('\n');
}

async function list(context: Context, name: string | undefined): Promise<void> {
  const { style } = context;
  if (name === undefined)
    return show(context, await context.call('GET /backups', {}), (all) =>
      all.length === 0 ? 'no stack or volume has scheduled backups' : overview(all, style),
    );
  const envelope = await context.call('GET /backups/:name', { params: { name } });
  show(context, { ...envelope, data: [envelope.data] }, () => details(envelope.data, style));
}

function madeText(info: BackupInfo): string {
  const { id = '', tookMs = 0, pauseMs = 0, bytes: size = 0, addedBytes = 0 } = info.last ?? {};
  const figures = `${bytes(size)}, ${bytes(addedBytes)} added, in ${span(tookMs)} with a pause of ${(pauseMs / 1000).toFixed(1)} s`;
  return [`made backup ${id.slice(0, 8)} of ${info.name}: ${figures}`, ...remarksOf(info)].join('\n');
}

async function run(context: Context, name: string, init: boolean): Promise<void> {
  const lines = context.operation('POST /backups/:name/run', { params: { name }, body: { init } });
  show(context, await showOperation(context, lines), madeText);
}

export const examples: CommandModule['examples'] = [
  ['shoal backups ls', 'list the stacks and volumes that have backups, with the age of the last one'],
  ['shoal backups ls shop', 'list the backups of one stack or volume'],
  ['shoal backups run shop', 'make a backup now'],
];

export const define: CommandModule['define'] = (command, act) => {
  command.helpCommand('help [command]', 'show the help of a command');
  command
    .command('ls', { isDefault: true })
    .description('list the scheduled backups')
    .argument('[stack|volume]', 'only this stack or volume, with each of its backups')
    .action((name: string | undefined) => act((context) => list(context, name)));
  command
    .command('run')
    .description('run a backup now and wait for it, without deleting older backups')
    .argument('<stack|volume>', 'a stack or volume that has `backup` in its compose file')
    .option('--init', 'create the backup repository again if it no longer exists')
    .action((name: string, { init = false }: { init?: boolean }) =>
      act((context) => run(context, name, init)),
    );
};
