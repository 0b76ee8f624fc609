/** The standby copies of volumes, with their ages. */

import type { StandbyListRow, VolumeInfo } from '../../../../../protocol/base/contract/volume-info.ts';
import { durationText } from '../../../../../protocol/base/text/duration-text.ts';
import { standbyLines } from '../../../../../protocol/base/words/volume-info.ts';
import { now, State, useCall } from '../../parts/index.ts';

const ASK_EVERY_MS = 5_000;

/**
 * Polls for the age of each standby, the last pause and partial copies, also when `moves` changes. Only the
 * hosts know them, so the state stream lacks
 * them.
 */
export function useStandbyDetails(
  volumes: readonly VolumeInfo[],
  moves = '',
): (volume: VolumeInfo) => VolumeInfo {
  const hasStandby = volumes.some(({ standby }) => standby);
  const { data } = useCall('GET /volumes', volumes.length > 0 ? {} : null, [
    moves,
    hasStandby && Math.floor(now.value / ASK_EVERY_MS),
  ]);
  return (volume) => {
    const asked = data?.find(({ name, hostId }) => name === volume.name && hostId === volume.hostId);
    const { standby, lastPause, partialMoves = [] } = asked ?? {};
    return {
      ...volume,
      partialMoves,
      ...(volume.standby && standby && { standby }),
      ...(lastPause && { lastPause }),
    };
  };
}

export const standbysOf = (volume: VolumeInfo): StandbyListRow[] =>
  standbyLines(volume, (time) => durationText(now.value - Date.parse(time)));

export const StandbyState = ({ volume, line }: { volume: VolumeInfo; line: StandbyListRow }) => (
  <>
    <State tone={line.tone}>{line.text}</State>
    {line.tone === 'bad' && volume.standby?.why && <div class="muted">{volume.standby.why}</div>}
    {line.copy?.fault && <div class="muted">{line.copy.fault}</div>}
  </>
);
