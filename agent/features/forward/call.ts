/** The call `forward`: a TCP connection to a container of another host. */
import { flag, integer, object, text } from '../../../protocol/base/wire/shape.ts';
import { serveExecSession } from '../../between/calls/exec.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import { withPortForwardLimit } from './limit.ts';
import { connectToContainer } from './session.ts';

const forwardRequest = object({ container: text(300), port: integer(1, 65_535), dryRun: flag });

export function servePortForward(engine: Engine, request: unknown, stream: CallStream): Promise<void> {
  const { container, ...options } = forwardRequest(request, 'request');
  return serveExecSession(
    () => withPortForwardLimit(() => connectToContainer(engine, container, options)),
    stream,
  );
}
