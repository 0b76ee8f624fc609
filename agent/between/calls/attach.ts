/**
 * The call `attach`: the input and output of a one-off command on another host. It has the messages of
 * `exec`, but an empty message ends the input. The end of the stream cannot, since an agent that shuts down
 * also ends its streams.
 */
import { object, optional, text } from '../../../protocol/base/wire/shape.ts';
import type { Engine, ExecSession, TerminalSize } from '../../drivers/engine/engine.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import { remoteExecSession, serveExecSession, ttySizeShape } from './exec.ts';
import type { CalledHost } from './opening.ts';

const attachRequest = object({ service: text(300), size: optional(ttySizeShape) });

export function serveAttach(engine: Engine, request: unknown, stream: CallStream): Promise<void> {
  const { service, size } = attachRequest(request, 'request');
  async function read(): Promise<Uint8Array | undefined> {
    const message = await stream.read();
    if (!message) throw new Error('the caller is gone');
    return message.length > 0 ? message : undefined;
  }
  return serveExecSession(() => engine.attach(service, size), { ...stream, read });
}

/** `service`: the id of the one-off service. Throws CallRefused unless the command has started there. */
export async function remoteAttach(
  stream: CallStream,
  request: { service: string; size: TerminalSize | undefined },
  peer: CalledHost,
): Promise<ExecSession> {
  const session = await remoteExecSession(stream, 'attach', request, peer);
  return { ...session, endInput: () => void stream.write(new Uint8Array(0)).catch(() => undefined) };
}
