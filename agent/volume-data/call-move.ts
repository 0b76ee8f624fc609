/** The call `moveVolume`: asks the host that has a volume to move it, with the tasks that need it, to another host. */
import { object, optional, text } from '../../protocol/wire/shape.ts';
import { remoteSession, serveSession } from '../calls/exec.ts';
import type { Peer } from '../calls/opening.ts';
import { volumeName } from '../calls/volumes.ts';
import type { ExecSession } from '../engine/engine.ts';
import type { CallStream } from '../mesh/mesh.ts';
import type { MoveRequest } from './move.ts';

const wanted = object({ volume: volumeName, to: optional(text(300)) });

export function serveMoveVolume(
  move: (request: MoveRequest) => Promise<ExecSession>,
  request: unknown,
  stream: CallStream,
): Promise<void> {
  const options = wanted(request, 'request');
  return serveSession(() => move(options), stream);
}

/** Throws CallRefused when the other host cannot move the volume. */
export const remoteMoveVolume = (
  stream: CallStream,
  request: MoveRequest,
  peer: Peer,
  caller: string | null,
): Promise<ExecSession> => remoteSession(stream, 'moveVolume', { ...request, caller }, peer);
