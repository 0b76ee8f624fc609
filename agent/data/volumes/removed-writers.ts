/**
 * Finds containers of removed services that still write a volume. The claims of such a service are void, so
 * only the engines can tell (rule D16).
 */

import { specifiedSlots } from '../../../protocol/auction/slots/slots.ts';
import { stopAllowanceMs } from '../../../protocol/auction/start-order/stopping.ts';
import type { Finding } from '../../../protocol/base/contract/findings.ts';
import type { RemovalResult } from '../../../protocol/base/contract/stacks.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { slotService } from '../../../protocol/base/slot.ts';
import type { State } from '../../../protocol/base/state.ts';
import { noteFindings, toNoteFields } from '../../../protocol/control/notes/findings.ts';
import { hostName, hostState } from '../../../protocol/membership/verdict/view.ts';
import { isOneOff, type Service } from '../../../protocol/model/services/read.ts';
import { volumeHome } from '../../../protocol/model/volumes/home.ts';
import { writtenVolumesOf } from '../../../protocol/model/volumes/of-slot.ts';
import { isRemovedService } from '../../../protocol/rows/records/service.ts';
import { ApiError } from '../../base/api-error.ts';
import { until } from '../../base/waiting.ts';
import type { ApiAnswer } from '../../loop/core.ts';
import type { VolumeContext } from './call-volumes.ts';
import { findVolumeWriters } from './find.ts';

const LOOK_MS = 250;

async function removedWriters(member: VolumeContext, volumes: string[]) {
  const { writers, silent } = await findVolumeWriters(member, volumes);
  return member.loop.read(({ table }) => ({
    writers: writers.filter(({ claim }) => claim !== null && isRemovedService(table, slotService(claim))),
    silent,
  }));
}

interface OpenVolume {
  volume: string;
  host: HostId;
}

/** A live home that has not answered counts too, since an engine may be slow while it stops containers. */
async function openVolumes(member: VolumeContext, volumes: string[]): Promise<OpenVolume[]> {
  const { writers, silent } = await removedWriters(member, volumes);
  return member.loop.read((state) =>
    volumes.flatMap((volume) => {
      const seen = writers.filter((one) => one.volumes.includes(volume)).map(({ host }) => host);
      const unsure = silent.filter(
        (host) => hostState(state, host) === 'alive' && volumeHome(state, volume) === host,
      );
      return [...new Set([...seen, ...unsure])].map((host) => ({ volume, host }));
    }),
  );
}

const writtenBy = (state: State, service: Service): string[] =>
  specifiedSlots(state, service).flatMap((slot) => writtenVolumesOf(state, service, slot));

function stillOpenFindings(state: State, { volume, host }: OpenVolume): Finding[] {
  const text = `a removed task on ${hostName(state, host)} may still write ${volume}: check \`docker ps\` there before you copy its files`;
  return noteFindings('other-writer', { type: 'volume', name: volume }, [text]);
}

/**
 * Removes services, and returns once their tasks have made their last writes, so that a copy of the files is
 * whole. The wait has a limit, since an engine may hang.
 */
export async function removeAndAwaitWriters(
  member: VolumeContext,
  removal: () => Promise<ApiAnswer<RemovalResult>>,
): Promise<ApiAnswer<RemovalResult>> {
  const before = member.loop.read(({ services }) => [...services.values()]);
  const answer = await removal();
  const { volumes, forMs } = member.loop.read((state) => {
    const removed = before.filter((one) => isRemovedService(state.table, one.id) && !isOneOff(one));
    const writing = removed.filter((one) => writtenBy(state, one).length > 0);
    const written = writing.flatMap((one) => writtenBy(state, one));
    return { volumes: [...new Set(written)], forMs: stopAllowanceMs(state, writing) };
  });
  let open: OpenVolume[] = [];
  async function hasEnded(): Promise<boolean> {
    open = await openVolumes(member, volumes);
    return open.length === 0;
  }
  if (await until(hasEnded, { everyMs: LOOK_MS, forMs, ref: false })) return answer;
  const late = member.loop.read((state) => open.flatMap((one) => stillOpenFindings(state, one)));
  const notes = toNoteFields([...(answer.data.findings ?? []), ...late]);
  return { ...answer, data: { ...answer.data, ...notes } };
}

/** No start waits for such a writer on another host, so a choice of that volume's host must. */
export async function refuseWhileRemovedWrites(member: VolumeContext, volume: string): Promise<void> {
  const [writer] = (await removedWriters(member, [volume])).writers;
  if (!writer) return;
  const host = member.loop.read((state) => hostName(state, writer.host));
  throw new ApiError(
    'BUSY',
    `${volume} is still being written on ${host} by container ${writer.container} of a removed service: try again once it has stopped, and copy its files only then`,
  );
}
