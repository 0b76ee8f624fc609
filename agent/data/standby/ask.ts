/**
 * Asks the hosts of standbys for the times of their copies. The records tell only whether a copy is late, so
 * that a sync writes no row.
 */

import { standbyInfoOf, volumesWithStandby } from '../../../protocol/auction/standby/info.ts';
import type { VolumeInfo } from '../../../protocol/base/contract/volume-info.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { isoText, MAX_DATE_MS } from '../../../protocol/base/time.ts';
import { flag, integer, list, nullable, object, optional } from '../../../protocol/base/wire/shape.ts';
import type { StandbySyncTimes } from '../../../protocol/model/volumes/standbys.ts';
import { answeredOnly } from '../../between/calls/ask-hosts.ts';
import { queryCall } from '../../between/calls/question.ts';
import { mirrorBytes } from '../mirror/copies.ts';
import { MAX_VOLUMES_PER_CALL, volumeNameShape } from '../volumes/call-volumes.ts';
import type { StandbyContext } from './open.ts';
import { reportStandbys } from './stored.ts';

const ASK_MS = 2_000;

export const listStandbysCall = queryCall({
  call: 'standbys',
  wanted: object({ isMeasured: optional(flag) }),
  key: 'copies',
  answer: list(
    object({
      volume: volumeNameShape,
      takenAt: integer(0, MAX_DATE_MS),
      bytes: nullable(integer()),
    }),
    MAX_VOLUMES_PER_CALL,
  ),
  async here(member: StandbyContext, { isMeasured }: { isMeasured?: boolean | undefined }) {
    const copies = [];
    for (const copy of await reportStandbys(member))
      copies.push({ ...copy, bytes: isMeasured ? await mirrorBytes(member, copy.volume, 'standby') : null });
    return copies;
  },
});

/** Adds the sizes of the standbys. */
export async function withStandbySizes(
  member: StandbyContext,
  volumes: VolumeInfo[],
  ms: number,
): Promise<VolumeInfo[]> {
  const hosts = new Set(volumes.flatMap(({ standby }) => standby?.copies.map(({ hostId }) => hostId) ?? []));
  const answers = answeredOnly(await listStandbysCall.ask(member, [...hosts], ms, { isMeasured: true }));
  return volumes.map((volume) => {
    if (!volume.standby) return volume;
    const copies = volume.standby.copies.map((copy) => {
      const held = answers.find(({ host }) => host === copy.hostId)?.answer;
      return { ...copy, bytes: held?.find((one) => one.volume === volume.name)?.bytes ?? null };
    });
    return { ...volume, standby: { ...volume.standby, copies } };
  });
}

/** Hosts that do not answer are left out. */
export async function askStandbyTimes(member: StandbyContext): Promise<StandbySyncTimes> {
  const hosts = member.loop.read((state) =>
    volumesWithStandby(state).flatMap(
      (volume) => standbyInfoOf(state, volume)?.copies.map(({ hostId }): HostId => hostId) ?? [],
    ),
  );
  const answers = answeredOnly(
    await listStandbysCall.ask(member, [...new Set(hosts)], ASK_MS, { isMeasured: false }),
  );
  return new Map(
    answers.map(({ host, answer }) => [host, new Map(answer.map((one) => [one.volume, one.takenAt]))]),
  );
}

/** Replaces the recorded times of the standby copies with those that their hosts have reported. */
export function withStandbyTimes(volume: VolumeInfo, times: StandbySyncTimes): VolumeInfo {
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
