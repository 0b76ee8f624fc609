/** The call `copy`: files of a container on another host, as a tar archive either way. */
import { object, oneOf, text } from '../../../protocol/base/wire/shape.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { openClientBulkSession } from '../../between/bulk/client.ts';
import { serveBulkSession } from '../../between/bulk/session.ts';
import { remoteExecSession, serveExecSession } from '../../between/calls/exec.ts';
import type { CalledHost } from '../../between/calls/opening.ts';
import { type ContainerCopyOptions, resultOnlySession, workAsSession } from '../../drivers/engine/copy.ts';
import type { Engine, ExecSession } from '../../drivers/engine/engine.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import type { CopySubprocess } from './carrier.ts';

const PROGRAM = new URL('./carrier.ts', import.meta.url);

const copyRequest = object({
  container: text(300),
  action: oneOf('look', 'read', 'write'),
  path: text(4_096),
});

export function serveContainerCopy(engine: Engine, request: unknown, stream: CallStream): Promise<void> {
  const { container, ...options } = copyRequest(request, 'request');
  const { docker } = engine;
  if (!docker) return serveExecSession(() => engine.copy(container, options), stream);
  return serveBulkSession<CopySubprocess>(request, stream, PROGRAM, async (carrier) => {
    if (!carrier) return engine.copy(container, options);
    const place = [docker.target, await docker.containerFor(container, options), options.path] as const;
    if (options.action === 'read') return workAsSession(() => carrier.remote.read(...place));
    return resultOnlySession(carrier.remote.write(...place).then(() => null, firstLineOf));
  });
}

/** Throws CallRefused when the other host cannot copy. */
export function remoteContainerCopy(
  stream: CallStream,
  container: string,
  { action, path }: ContainerCopyOptions,
  peer: CalledHost,
): Promise<ExecSession> {
  if (action === 'look') return remoteExecSession(stream, 'copy', { container, action, path }, peer);
  const request = { container, action, path };
  return openClientBulkSession(stream, 'copy', request, peer);
}
