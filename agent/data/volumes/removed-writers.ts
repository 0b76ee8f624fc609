/**
 * Finds containers of removed services that still write a volume. The claims of such a service are void, so
 * only the engines can tell (rule D16).
 */

import { specifiedSlots } from '../../../protocol/auction/slots/slots.ts';
import { stopAllowanceMs } from '../../../protocol/auction/start-order/stopping.ts';
import { slotService } from '../../../protocol/base/slot.ts';
import { hostName } from '../../../protocol/membership/verdict/view.ts';
import { isOneOff } from '../../../protocol/model/services/read.ts';
import { writtenVolumesOf } from '../../../protocol/model/volumes/of-slot.ts';
import { isRemovedService } from '../../../protocol/rows/records/service.ts';
import { ApiError } from '../../base/api-error.ts';
import { until } from '../../base/waiting.ts';
import type { VolumeContext } from './call-volumes.ts';
import { findVolumeWriters } from './find.ts';

const LOOK_MS = 250;

async function removedWriters(member: VolumeContext, volumes: string[]) {
  const writers = await findVolumeWriters(member, volumes);
  return member.loop.read(({ table }) =>
    writers.filter(({ claim }) => claim !== null && isRemovedService(table, slotService(claim))),
  );
}

/**
 * Removes services, and returns once their tasks have made their last writes, so that a copy of the files is
 * whole. The wait has a limit, since an engine may hang.
 */
export async function removeAndAwaitWriters<T>(member: VolumeContext, removal: () => Promise<T>): Promise<T> {
  const before = member.loop.read(({ services }) => [...services.values()]);
  const answer = await removal();
  const { volumes, forMs } = member.loop.read((state) => {
    const removed = before.filter((one) => isRemovedService(state.table, one.id) && !isOneOff(one));
    const written = removed.flatMap((one) =>
      specifiedSlots(state, one).flatMap((slot) => writtenVolumesOf(state, one, slot)),
    );
    return { volumes: [...new Set(written)], forMs: stopAllowanceMs(state, removed) };
  });
  const hasEnded = async () => (await removedWriters(member, volumes)).length === 0;
  await until(hasEnded, { everyMs: LOOK_MS, forMs, ref: false });
  return answer;
}

/** No start waits for such a writer on another host, so a choice of that volume's host must. */
export async function refuseWhileRemovedWrites(member: VolumeContext, volume: string): Promise<void> {
  const [writer] = await removedWriters(member, [volume]);
  if (!writer) return;
  const host = member.loop.read((state) => hostName(state, writer.host));
  throw new ApiError(
    'BUSY',
    `${volume} is still being written on ${host} by container ${writer.container} of a removed service: try again once it has stopped, and copy its files only then`,
  );
}
