/** The call `volumeData`: reads or writes the files of a volume on another host. */
import { flag, object, oneOf, optional, text } from '../../protocol/wire/shape.ts';
import { type Carrier, serveBulkSession } from '../bulk/session.ts';
import { remoteSession } from '../calls/exec.ts';
import type { Peer } from '../calls/opening.ts';
import { volumeName } from '../calls/volumes.ts';
import type { Engine, ExecSession } from '../engine/engine.ts';
import type { CallStream } from '../mesh/mesh.ts';
import type { Arrivals } from './arrivals.ts';
import type { VolumeCarrier } from './carrier.ts';
import { readVolume } from './read.ts';
import { writeVolume } from './write.ts';

const PROGRAM = new URL('./carrier.ts', import.meta.url);

const command = optional(text(100_000));
const wanted = object({
  volume: volumeName,
  action: oneOf('read', 'write'),
  mayReplace: flag,
  commands: optional(object({ container: text(300), before: command, after: command })),
});
export type VolumeRequest = ReturnType<typeof wanted>;

export const volumeSession = (
  engine: Engine & Arrivals,
  { volume, action, mayReplace, commands }: VolumeRequest,
  carrier: Carrier<VolumeCarrier> | null = null,
): Promise<ExecSession> =>
  action === 'read'
    ? readVolume(engine, volume, { commands, carrier })
    : writeVolume(engine, volume, mayReplace, carrier);

export function serveVolumeData(
  engine: Engine & Arrivals,
  request: unknown,
  stream: CallStream,
): Promise<void> {
  const options = wanted(request, 'request');
  return serveBulkSession<VolumeCarrier>(request, stream, PROGRAM, (carrier) =>
    volumeSession(engine, options, carrier),
  );
}

/** The payload goes over the call. Throws CallRefused when the other host cannot read or write the volume. */
export const remoteVolumeData = (
  stream: CallStream,
  request: VolumeRequest,
  peer: Peer,
): Promise<ExecSession> => remoteSession(stream, 'volumeData', request, peer);
