/** Asks the hosts of standbys for the times of their copies. The records tell only whether a copy is late, so that a sync writes no row. */

import { standbyOf, volumesWithStandby } from '../../../protocol/auction/standby/info.ts';
import type { VolumeInfo } from '../../../protocol/base/contract/volume-info.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { isoText, LAST_DATE_MS } from '../../../protocol/base/time.ts';
import { integer, list, object } from '../../../protocol/base/wire/shape.ts';
import type { StandbyTimes } from '../../../protocol/model/volumes/standbys.ts';
import { answersOf } from '../../between/calls/ask-hosts.ts';
import { NOTHING, question } from '../../between/calls/question.ts';
import { MAX_VOLUMES, volumeName } from '../volumes/call-volumes.ts';
import { reportHeld } from './held.ts';
import type { Keeping } from './open.ts';

const ASK_MS = 2_000;

export const standbysCall = question({
  call: 'standbys',
  wanted: NOTHING,
  key: 'copies',
  answer: list(object({ volume: volumeName, takenAt: integer(0, LAST_DATE_MS) }), MAX_VOLUMES),
  here: (member: Keeping) => reportHeld(member),
});

/** Hosts that do not answer are left out. */
export async function askStandbys(member: Keeping): Promise<StandbyTimes> {
  const hosts = member.loop.read((state) =>
    volumesWithStandby(state).flatMap(
      (volume) => standbyOf(state, volume)?.copies.map(({ hostId }): HostId => hostId) ?? [],
    ),
  );
  const answers = answersOf(await standbysCall.ask(member, [...new Set(hosts)], ASK_MS, {}));
  return new Map(
    answers.map(({ host, answer }) => [host, new Map(answer.map((one) => [one.volume, one.takenAt]))]),
  );
}

/** Puts the answers in the place of what the records say. */
export function withTimes(volume: VolumeInfo, times: StandbyTimes): VolumeInfo {
  const { name, standby } = volume;
  if (!standby) return volume;
  const copies = standby.copies.map((copy) => {
    const held = times.get(copy.hostId);
    const takenAt = held?.get(name);
    // A failover can use a first copy only once it is in the records.
    if (!held || copy.stage === 'first') return copy;
    return takenAt === undefined
      ? { ...copy, stage: 'first' as const, takenAt: null }
      : { ...copy, takenAt: isoText(takenAt) };
  });
  return { ...volume, standby: { ...standby, copies } };
}
