/** The call `copy`: files of a container on another host, as a tar archive either way. */
import { object, oneOf, text } from '../../protocol/wire/shape.ts';
import type { CopyOptions } from '../engine/copy.ts';
import type { Engine, ExecSession } from '../engine/engine.ts';
import type { CallStream } from '../mesh/mesh.ts';
import { remoteSession, serveSession } from './exec.ts';
import type { Peer } from './opening.ts';

const copyRequest = object({
  container: text(300),
  action: oneOf('look', 'read', 'write'),
  path: text(4_096),
});

export function serveCopy(engine: Engine, request: unknown, stream: CallStream): Promise<void> {
  const { container, ...options } = copyRequest(request, 'request');
  return serveSession(() => engine.copy(container, options), stream);
}

/** Throws CallRefused when the other host cannot copy. */
export const remoteCopy = (
  stream: CallStream,
  container: string,
  options: CopyOptions,
  peer: Peer,
): Promise<ExecSession> => remoteSession(stream, 'copy', { container, ...options }, peer);
