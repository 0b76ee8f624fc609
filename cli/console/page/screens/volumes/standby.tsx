/** The standby copies of volumes, with their ages. */
import type { StandbyLine, VolumeInfo } from '../../../../../protocol/contract/volume-info.ts';
import { standbyLines } from '../../../../../protocol/shared/volume-info.ts';
import { duration, now, State, useCall } from '../../parts/index.ts';

const ASK_EVERY_MS = 5_000;

/** Only the host of a standby knows its age, so the state stream lacks it and this asks again and again. */
export function useStandbys(volumes: readonly VolumeInfo[]): (volume: VolumeInfo) => StandbyLine[] {
  const hasAny = volumes.some(({ standby }) => standby);
  const { data } = useCall('GET /volumes', hasAny ? {} : null, [
    hasAny && Math.floor(now.value / ASK_EVERY_MS),
  ]);
  return (volume) => {
    const asked =
      volume.standby && data?.find(({ name, hostId }) => name === volume.name && hostId === volume.hostId);
    return standbyLines(asked ?? volume, (time) => duration(now.value - Date.parse(time)));
  };
}

export const StandbyState = ({ volume, line }: { volume: VolumeInfo; line: StandbyLine }) => (
  <>
    <State tone={line.tone}>{line.text}</State>
    {line.tone === 'bad' && volume.standby?.why && <div class="muted">{volume.standby.why}</div>}
    {line.copy?.fault && <div class="muted">{line.copy.fault}</div>}
  </>
);
