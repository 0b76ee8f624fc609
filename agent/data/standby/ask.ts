/** Asks the hosts of standbys for the times of their copies. The records tell only whether a copy is late, so that a sync writes no row. */
import type { VolumeInfo } from '../../../protocol/contract/volume-info.ts';
import { standbyOf, volumesWithStandby } from '../../../protocol/data/standby/info.ts';
import type { HostId } from '../../../protocol/identity.ts';
import { isoText, LAST_DATE_MS } from '../../../protocol/time.ts';
import type { StandbyTimes } from '../../../protocol/whatif/standbys.ts';
import { integer, list, object } from '../../../protocol/wire/shape.ts';
import { askHosts } from '../../between/calls/ask-hosts.ts';
import { begin, receive } from '../../between/calls/opening.ts';
import { MOST_VOLUMES, volumeName } from '../volumes/call-volumes.ts';
import { reportHeld } from './held.ts';
import type { Keeping } from './open.ts';

const ASK_MS = 2_000;

const answer = object({
  copies: list(object({ volume: volumeName, takenAt: integer(0, LAST_DATE_MS) }), MOST_VOLUMES),
});

/** Hosts that do not answer are left out. */
export async function askStandbys(member: Keeping): Promise<StandbyTimes> {
  const hosts = member.loop.read((state) =>
    volumesWithStandby(state).flatMap(
      (volume) => standbyOf(state, volume)?.copies.map(({ hostId }): HostId => hostId) ?? [],
    ),
  );
  const asked = await askHosts(member, [...new Set(hosts)], ASK_MS, {
    here: () => reportHeld(member),
    async there(stream, peer) {
      await begin(stream, 'standbys', {}, peer);
      return answer(await receive(stream), 'standbys').copies;
    },
  });
  return new Map(
    asked.flatMap((one) =>
      'answer' in one
        ? [[one.host, new Map(one.answer.map(({ volume, takenAt }) => [volume, takenAt]))] as const]
        : [],
    ),
  );
}

/** Puts the answers in the place of what the records say. */
export function withTimes(volume: VolumeInfo, times: StandbyTimes): VolumeInfo {
  const { name, standby } = volume;
  if (!standby) return volume;
  const copies = standby.copies.map((copy) => {
    const held = times.get(copy.hostId);
    const takenAt = held?.get(name);
    // A first copy can take over only once it is in the records.
    if (!held || copy.stage === 'first') return copy;
    return takenAt === undefined
      ? { ...copy, stage: 'first' as const, takenAt: null }
      : { ...copy, takenAt: isoText(takenAt) };
  });
  return { ...volume, standby: { ...standby, copies } };
}
