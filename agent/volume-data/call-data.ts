/** The call `volumeData`: reads or writes the files of a volume on another host. */
import { flag, object, oneOf, optional, text } from '../../protocol/wire/shape.ts';
import { remoteSession, serveSession } from '../calls/exec.ts';
import type { Peer } from '../calls/opening.ts';
import { volumeName } from '../calls/volumes.ts';
import type { Engine, ExecSession } from '../engine/engine.ts';
import type { CallStream } from '../mesh/mesh.ts';
import type { Arrivals } from './arrivals.ts';
import { readVolume } from './read.ts';
import { writeVolume } from './write.ts';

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
): Promise<ExecSession> =>
  action === 'read' ? readVolume(engine, volume, { commands }) : writeVolume(engine, volume, mayReplace);

export function serveVolumeData(
  engine: Engine & Arrivals,
  request: unknown,
  stream: CallStream,
): Promise<void> {
  const options = wanted(request, 'request');
  return serveSession(() => volumeSession(engine, options), stream);
}

/** Throws CallRefused when the other host cannot read or write the volume. */
export const remoteVolumeData = (
  stream: CallStream,
  request: VolumeRequest,
  peer: Peer,
): Promise<ExecSession> => remoteSession(stream, 'volumeData', request, peer);
