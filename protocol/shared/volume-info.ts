/** Words the copies of a volume. */

import type { StandbyLine, VolumeCopy, VolumeInfo } from '../contract/volume-info.ts';
import { isSetAside } from './standby.ts';

/** Describes the standbys of a volume. `ageOf` turns an ISO time into a span such as `40 s`. */
export function standbyLines({ standby }: VolumeInfo, ageOf: (time: string) => string): StandbyLine[] {
  if (!standby) return [];
  const { wanted, isLate, copies } = standby;
  const lines = copies.map((copy): StandbyLine => {
    const { stage, state, takenAt, fault } = copy;
    const isBehind = isLate && (stage === 'behind' || stage === 'first');
    const parts = [
      stage === 'former' ? 'former standby' : 'standby',
      takenAt === null ? '' : `${ageOf(takenAt)} old`,
      stage === 'first' ? 'no whole copy yet' : '',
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

/**
 * Describes the state of one copy of a volume: missing, not the copy in use, without a task or service, or on a host that is not
 * alive.
 */
export const copyText = (volume: VolumeInfo, copy: VolumeCopy): string => {
  const { unnamed } = volume;
  const parts = [
    unnamed ? `${unnamed.isFormer ? 'former ' : ''}${unnamed.path} of ${unnamed.task}` : '',
    isSetAside(volume.name) ? 'set aside' : '',
    copy.isMissing ? 'missing on its host' : '',
    copy.isUsed ? '' : 'other copy',
    volume.usedBy.length > 0 || unnamed?.isFormer
      ? ''
      : volume.services.length > 0
        ? 'waits for its task'
        : 'no service',
    copy.state === 'alive' ? '' : `host ${copy.state}`,
  ];
  return parts.filter((part) => part !== '').join(', ');
};
