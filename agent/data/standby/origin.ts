/**
 * The note that is stored with a standby: the host and the folders that it was made from, and the `line`
 * number that tells this data from earlier volumes of the same names (rule F6).
 */

import { type BigIntStats, lstatSync, readFileSync } from 'node:fs';
import type { LocalStandby } from '../../../protocol/base/contract/standby.ts';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { emptyFolderFlag } from '../../drivers/engine/folders.ts';
import { hiddenSiblingPath, replacedFolderStats } from '../../drivers/engine/replace-folder.ts';

interface Source {
  id: string;
  /** the folder that a restore or `shoal host volumes` has replaced by this one; empty: none */
  formerId: string;
  isEmpty: boolean;
  finalMark?: number | undefined;
}

export interface StandbyOrigin extends Pick<LocalStandby, 'from' | 'line'> {
  /** by volume */
  sources: ReadonlyMap<string, Source>;
}

const NANOSECOND_DIGITS = 9;

/**
 * Identifies a folder by inode and birth time, since device numbers change between boots. A system without
 * birth times may report the ctime instead, so a birth time that equals the ctime is left out.
 */
const idOf = ({ ino, birthtimeNs, ctimeNs }: BigIntStats): string =>
  `${ino}:${birthtimeNs === ctimeNs ? 0 : birthtimeNs}`;

function isSame(a: string, b: string): boolean {
  const [[inodeA, birthA], [inodeB, birthB]] = [a.split(':'), b.split(':')];
  return inodeA === inodeB && (birthA === birthB || fits(birthA, birthB) || fits(birthB, birthA));
}

/**
 * True if the birth time `rough` is unknown, or is `exact` in whole seconds, as shoal 0.4 noted it on hosts
 * with Rust's coreutils.
 */
const fits = (rough = '', exact = ''): boolean =>
  rough === '0' || rough === exact.slice(0, -NANOSECOND_DIGITS);

/** `cli/install/volumes.sh` notes the id of each folder that it has made, and then the id of the original. */
function originalOf(folder: string, id: string): string {
  const note = tryOr('', () => readFileSync(hiddenSiblingPath(folder, 'was'), 'latin1'));
  const [copy, original = ''] = note.split('\n').map((one) => one.replace(/:0+$/, ':0'));
  return copy && isSame(copy, id) ? original : '';
}

export function identifyFolder(folder: string): Source {
  const former = replacedFolderStats(folder);
  const id = idOf(lstatSync(folder, { bigint: true }));
  return {
    id,
    formerId: originalOf(folder, id) || (former ? idOf(former) : ''),
    isEmpty: emptyFolderFlag(folder).isEmpty === true,
  };
}

export function encodeStandbyOrigin({ from, line, sources }: StandbyOrigin): string {
  const words = [...sources].map(([volume, one]) =>
    [volume, one.id, one.formerId, Number(one.isEmpty), one.finalMark ?? []].flat().join(),
  );
  return [from, line, ...words].join(' ');
}

export function decodeStandbyOrigin(note: string | undefined): StandbyOrigin | null {
  const [from = '', line = '', ...words] = (note ?? '').split(' ');
  if (!/^\d+$/.test(line)) return null;
  const sources = words.map((word) => {
    const [volume = '', id = '', formerId = '', empty, mark = ''] = word.split(',');
    const finalMark = /^\d+$/.test(mark) && Number.isSafeInteger(Number(mark)) ? Number(mark) : undefined;
    return [volume, { id, formerId, isEmpty: empty === '1', finalMark }] as const;
  });
  return { from, line: Number(line), sources: new Map(sources) };
}

/**
 * True if a sync comes from the same host as the standby but from another folder, and no restore has replaced
 * the standby's folder by that one.
 */
export function isSourceReplaced(
  standby: StandbyOrigin | null,
  sync: StandbyOrigin,
  volume: string,
): boolean {
  const [before, now] = [standby?.sources.get(volume), sync.sources.get(volume)];
  if (!before || !now || standby?.from !== sync.from) return false;
  return !isSame(before.id, now.id) && !isSame(before.id, now.formerId);
}
