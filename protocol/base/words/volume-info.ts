/** Describes the copies of a volume. */

import type { BackupInfo } from '../contract/backups.ts';
import type {
  StandbyListRow,
  VolumeCopy,
  VolumeInfo,
  VolumeRecoveryOption,
} from '../contract/volume-info.ts';
import { isSetAsideName } from '../formats/standby.ts';
import { compareByKey } from '../formats/state.ts';
import { shoalCommand } from '../text/shell-word.ts';
import { isoText } from '../time.ts';

/** Describes the standbys of a volume. `ageOf` turns an ISO time into a span such as `40 s`. */
export function standbyLines({ standby }: VolumeInfo, ageOf: (time: string) => string): StandbyListRow[] {
  if (!standby) return [];
  const { wanted, isLate, copies } = standby;
  const lines = copies.map((copy): StandbyListRow => {
    const { stage, state, takenAt, fault } = copy;
    const isBehind = isLate && (stage === 'behind' || stage === 'first');
    const parts = [
      stage === 'former' ? 'previous standby' : 'standby',
      takenAt === null ? '' : `${ageOf(takenAt)} old`,
      stage === 'first' ? 'no complete copy yet' : '',
      isBehind ? 'late' : '',
      fault ? 'no image' : '',
      state === 'alive' ? '' : `host ${state}`,
    ];
    const tone = isBehind || fault || state !== 'alive' ? 'bad' : TONES[stage];
    return { copy, text: parts.filter((part) => part !== '').join(', '), tone };
  });
  const missing = wanted - copies.filter(({ stage }) => stage !== 'former').length;
  if (missing <= 0) return lines;
  const text = missing === 1 ? 'a standby has no host' : `${missing} standbys have no host`;
  return [...lines, { text, tone: isLate ? 'bad' : 'busy' }];
}

const TONES = { first: 'busy', current: 'ok', behind: 'idle', former: 'idle' } as const;

/** Returns `2026-03-01 14:05:09 UTC` for an ISO time, or one in Unix ms. */
export const formatUtc = (time: string | number): string =>
  `${(typeof time === 'string' ? time : isoText(time)).slice(0, 19).replace('T', ' ')} UTC`;

const seconds = (ms: number): string => `${Number((ms / 1_000).toFixed(2))} s`;

/** Null unless the last pause took half of its limit or more. */
export const longPauseWarning = ({ name, lastPause }: VolumeInfo): string | null =>
  lastPause?.advice
    ? `the last pause of ${name} took ${seconds(lastPause.ms)}, and a sync is aborted at ${seconds(lastPause.limitMs)}: ${lastPause.advice}`
    : null;

const ASIDE = {
  owner: (of: string) => `${of} as it was on its previous primary, as of`,
  copy: (of: string) => `an older copy of ${of}, as of`,
  standby: (of: string) => `a standby of ${of}, as of`,
  restore: (of: string) => `${of} before the restore of`,
};

export const isRecoveryOffered = ({ isRejected, obstacle }: VolumeRecoveryOption): boolean =>
  !isRejected && obstacle === null;

/** Names the data with its time, as in `the copy on h1 of 2026-03-01 14:05:09 UTC`. */
export function describeRecovery({ kind, until }: VolumeRecoveryOption, host: string): string {
  const what = {
    standby: 'the standby copy',
    copy: 'the copy',
    aside: 'the set-aside data',
    backup: 'the backup',
  };
  const where = kind === 'backup' ? '' : ` on ${host}`;
  return until === null ? 'a backup if you have made one' : `${what[kind]}${where} of ${formatUtc(until)}`;
}

const OWN_WRITES = 'may have writes that no other copy has';

/**
 * Advises how to delete a copy that may have writes of its own (rule D20). The caller supplies the subject of
 * the sentence.
 */
export function saveBeforeDeleteAdvice(volume: string, host = 'HOST'): string {
  const copy = [volume, '--host', host];
  return `${OWN_WRITES}: save it with \`${shoalCommand('volume', 'backup', ...copy)} > FILE\` before you delete it with \`${shoalCommand('volume', 'rm', ...copy)}\``;
}

function unusedText({ hasLostWrites, mayHaveOwnWrites, unusedSince }: VolumeCopy): string {
  if (hasLostWrites) return 'previous primary, with the writes that the failover lost';
  const what = mayHaveOwnWrites ? `other copy, ${OWN_WRITES}` : 'other copy';
  return unusedSince ? `${what}, without the writes since ${formatUtc(unusedSince)}` : what;
}

/**
 * Describes the state of one copy of a volume: missing, not the copy in use, without a task or service, or on
 * a host that is not alive.
 */
export const describeVolumeCopy = (volume: VolumeInfo, copy: VolumeCopy): string => {
  const { unnamed, aside } = volume;
  const parts = [
    unnamed ? `${unnamed.isFormer ? 'previous ' : ''}${unnamed.path} of ${unnamed.task}` : '',
    aside
      ? `set aside: ${ASIDE[aside.kind](aside.of)} ${formatUtc(aside.at)}`
      : isSetAsideName(volume.name)
        ? 'set aside'
        : '',
    copy.isMissing ? 'missing on its host' : '',
    copy.isUsed ? '' : unusedText(copy),
    volume.usedBy.length > 0 || unnamed?.isFormer || aside
      ? ''
      : volume.services.length > 0
        ? 'waiting for its task'
        : 'no service',
    copy.state === 'alive' ? '' : `host ${copy.state}`,
    copy.isUsed && volume.lastPause ? `last pause ${seconds(volume.lastPause.ms)}` : '',
  ];
  return parts.filter((part) => part !== '').join(', ');
};

const savedAt = ({ last }: BackupInfo): { key: string } => ({ key: last?.at ?? '' });

/** Returns the volume's newest backup. One that is older than the volume has no `last`. */
export const newestBackupOf = (volume: string, backups: readonly BackupInfo[]): BackupInfo | undefined =>
  backups
    .filter(({ volumes }) => volumes.includes(volume))
    .map((one) => (one.unsaved?.includes(volume) ? { ...one, last: null } : one))
    .sort((a, b) => compareByKey(savedAt(b), savedAt(a)))[0];
