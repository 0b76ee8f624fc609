/** `shoal volume ls`: one row for each volume, or for each of its copies. */

import type { VolumeInfo } from '../../protocol/base/contract/api.ts';
import type { BackupInfo } from '../../protocol/base/contract/backups.ts';
import { isBindPath } from '../../protocol/base/formats/folder.ts';
import { isSetAsideName } from '../../protocol/base/formats/standby.ts';
import { formatBytes } from '../../protocol/base/text/bytes.ts';
import { durationText } from '../../protocol/base/text/duration-text.ts';
import { shortList } from '../../protocol/base/text/few-of.ts';
import {
  describeDeletion,
  isListedUnderOriginal,
  otherCopyCount,
} from '../../protocol/base/words/volume-copies.ts';
import {
  describeVolumeCopy,
  longPauseWarning,
  newestBackupOf,
  standbyLines,
} from '../../protocol/base/words/volume-info.ts';
import { since } from '../base/output/output.ts';
import { type Cell, table } from '../base/output/table.ts';
import { type Context, show } from '../connection/context.ts';
import { orNone } from '../follow/wait/look.ts';

export interface VolumeListOptions {
  size?: boolean;
  all?: boolean;
}

/** An engine reads all files of its volumes to measure them. */
const MEASURE_MS = 120_000;
const LOST = 'lost: waiting for `shoal volume restore`';
const sizeText = (size?: number | null): string => (typeof size === 'number' ? formatBytes(size) : '');

const copyRows = (volume: VolumeInfo, isMeasured: boolean, { style }: Context): Cell[][] => {
  const service = volume.services.join(', ');
  const lost = { text: LOST, paint: style.bad };
  if (volume.lostOn !== undefined) return [[volume.name, '', service, '', ...(isMeasured ? [''] : []), lost]];
  if (volume.copies.length === 0)
    return [[volume.name, volume.host ?? '', service, '', ...(isMeasured ? [''] : []), 'not created yet']];
  return volume.copies.map((copy) => {
    const size = sizeText(copy.bytes);
    const text = [describeVolumeCopy(volume, copy), describeDeletion(volume, copy)]
      .filter(Boolean)
      .join('. ');
    const state = copy.state === 'alive' && !copy.isMissing ? text : { text, paint: style.bad };
    return [volume.name, copy.host, service, since(copy.since), ...(isMeasured ? [size] : []), state];
  });
};

const standbyRows = (volume: VolumeInfo, isMeasured: boolean, { style }: Context): Cell[][] =>
  standbyLines(volume, since).map(({ copy, text, tone }) => [
    volume.name,
    copy?.host ?? '',
    volume.services.join(', '),
    '',
    ...(isMeasured ? [sizeText(copy?.bytes)] : []),
    tone === 'bad' ? { text, paint: style.bad } : text,
  ]);

const partialRows = ({ name, services, partialMoves = [] }: VolumeInfo, isMeasured: boolean): Cell[][] =>
  partialMoves.map(({ host, until }) => {
    const state = `partial copy from an unfinished move, kept for ${durationText(Date.parse(until) - Date.now())}. You can delete it`;
    return [name, host, services.join(', '), '', ...(isMeasured ? [''] : []), state];
  });

/**
 * True for a path that nothing mounts any more, as after `compose run -v`. Its record stays, so that the next
 * task finds its files.
 */
const isIdlePath = ({ name, services, copies, standby, partialMoves = [] }: VolumeInfo): boolean =>
  isBindPath(name) &&
  !isSetAsideName(name) &&
  !standby &&
  services.length + partialMoves.length === 0 &&
  copies.length === 1 &&
  copies[0]?.state === 'alive';

function backupCell({ name }: VolumeInfo, backups: readonly BackupInfo[], { style }: Context): Cell {
  const backup = newestBackupOf(name, backups);
  if (!backup?.last) return backup ? 'none yet' : '';
  const age = `${since(backup.last.at)} old`;
  return backup.state === 'late' ? { text: `${age}, late`, paint: style.bad } : age;
}

function summaryTable(
  context: Context,
  volumes: VolumeInfo[],
  backups: BackupInfo[],
  isMeasured: boolean,
): string {
  const { style } = context;
  function row(volume: VolumeInfo): Cell[] {
    const used = volume.copies.filter(({ isUsed }) => isUsed);
    const states = used.map((copy) => describeVolumeCopy(volume, copy)).filter(Boolean);
    const isLost = volume.lostOn !== undefined;
    const state = isLost
      ? LOST
      : volume.copies.length === 0
        ? 'not created yet'
        : [...new Set(states)].join('; ');
    const isBad = isLost || used.some((copy) => copy.state !== 'alive' || copy.isMissing);
    const standbys = standbyLines(volume, since);
    const standby = standbys
      .map(({ copy, text }) => (copy ? text.replace('standby', copy.host) : text))
      .join('; ');
    const sizes = used.flatMap(({ bytes }) => bytes ?? []);
    return [
      volume.name,
      isLost
        ? ''
        : shortList(
            used.map(({ host }) => host),
            3,
          ) ||
          (volume.host ?? ''),
      volume.services.join(', '),
      ...(isMeasured ? [sizes.length > 0 ? formatBytes(sizes.reduce((sum, bytes) => sum + bytes)) : ''] : []),
      standbys.some(({ tone }) => tone === 'bad') ? { text: standby, paint: style.bad } : standby,
      backupCell(volume, backups, context),
      String(otherCopyCount(volume, volumes) || ''),
      isBad ? { text: state, paint: style.bad } : state,
    ];
  }
  const head = [
    'volume',
    'host',
    'service',
    ...(isMeasured ? ['size'] : []),
    'standby',
    'backup',
    'other copies',
    'state',
  ];
  return table(head, volumes.filter((one) => !isListedUnderOriginal(one, volumes)).map(row), style);
}

function copiesTable(context: Context, volumes: VolumeInfo[], isMeasured: boolean): string {
  const head = ['volume', 'host', 'service', 'since', ...(isMeasured ? ['size'] : []), 'state'];
  const rowsOf = (volume: VolumeInfo): Cell[][] =>
    [copyRows, standbyRows, partialRows].flatMap((rows) => rows(volume, isMeasured, context));
  return table(head, volumes.flatMap(rowsOf), context.style);
}

export async function showVolumes(
  context: Context,
  { size: isMeasured = false, all }: VolumeListOptions,
): Promise<void> {
  const query = { sizes: isMeasured };
  const envelope = await context.call('GET /volumes', {
    query,
    ...(isMeasured && { deadlineMs: MEASURE_MS }),
  });
  const idle = isMeasured ? [] : envelope.data.filter(isIdlePath);
  const volumes = envelope.data.filter((one) => !idle.includes(one));
  const backups =
    all || context.json || volumes.length === 0 ? [] : await orNone(context.call('GET /backups', {}));
  show(context, envelope, () => {
    if (volumes.length === 0) return 'no service has a volume yet';
    return all
      ? copiesTable(context, volumes, isMeasured)
      : summaryTable(context, volumes, backups, isMeasured);
  });
  if (context.json) return;
  const paths = idle.map(({ name }) => name);
  if (paths.length > 0)
    context.tell(`note: no service mounts ${shortList(paths, 2)} any more: --size lists such paths too`);
  for (const volume of envelope.data) {
    const { name, standby } = volume;
    const warning = longPauseWarning(volume);
    if (standby?.isLate && standby.why !== null)
      context.tell(`note: the standby of ${name} is behind: ${standby.why}`);
    if (warning !== null) context.tell(`warning: ${warning}`);
    for (const { fault } of standby?.copies ?? [])
      if (fault) context.tell(`note: the standby of ${name} could not start its task: ${fault}`);
  }
}
