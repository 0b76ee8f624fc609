/** The call `volumeData`: reads or writes the files of a volume on another host. */

import { flag, object, oneOf, optional, text } from '../../../protocol/base/wire/shape.ts';
import { type BulkCarrier, serveBulkSession } from '../../between/bulk/session.ts';
import { remoteExecSession } from '../../between/calls/exec.ts';
import type { CalledHost } from '../../between/calls/opening.ts';
import type { ExecSession } from '../../drivers/engine/engine.ts';
import { type ParentFolders, parentFoldersShape } from '../../drivers/engine/parents.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import type { SnapshotContext } from '../mirror/snapshot.ts';
import type { VolumeArrivals } from '../volumes/arrivals.ts';
import { volumeNameShape } from '../volumes/call-volumes.ts';
import type { VolumeCarrier } from './carrier.ts';
import type { SetAsideContext } from './former.ts';
import { readVolume, takeExportSnapshot } from './read.ts';
import { writeVolume } from './write.ts';

const PROGRAM = new URL('./carrier.ts', import.meta.url);

const command = optional(text(100_000));
const wanted = object({
  volume: volumeNameShape,
  action: oneOf('read', 'write'),
  mayReplace: flag,
  commands: optional(object({ container: text(300), before: command, after: command })),
  parents: optional(parentFoldersShape),
});
export type VolumeDataRequest = Omit<ReturnType<typeof wanted>, 'parents'> & {
  parents?: ParentFolders | undefined;
};

type Holder = SnapshotContext & SetAsideContext & { engine: VolumeArrivals };

export function openVolumeSession(
  holder: Holder,
  { volume, action, mayReplace, commands, parents }: VolumeDataRequest,
  carrier: BulkCarrier<VolumeCarrier> | null = null,
): Promise<ExecSession> {
  if (action === 'write') return writeVolume(holder.engine, volume, mayReplace, carrier, holder, parents);
  const snapshot = (over: AbortSignal) => takeExportSnapshot(holder, volume, over);
  return readVolume(holder.engine, volume, { commands, snapshot, carrier });
}

export function serveVolumeData(holder: Holder, request: unknown, stream: CallStream): Promise<void> {
  const options = wanted(request, 'request');
  return serveBulkSession<VolumeCarrier>(request, stream, PROGRAM, (carrier) =>
    openVolumeSession(holder, options, carrier),
  );
}

/** The payload goes over the call. Throws CallRefused when the other host cannot read or write the volume. */
export const remoteVolumeData = (
  stream: CallStream,
  request: VolumeDataRequest,
  peer: CalledHost,
): Promise<ExecSession> => remoteExecSession(stream, 'volumeData', request, peer);
