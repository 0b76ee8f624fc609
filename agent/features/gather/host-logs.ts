/** The log of a host's agent or proxy, and the call `hostLogs`, which gives it to another host. */
import { flag, integer, object, optional } from '../../../protocol/base/wire/shape.ts';
import { ApiError } from '../../base/api-error.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { recentAgentLog } from '../../base/system/log.ts';
import { receiveLogLines, sendLogLines } from '../../between/calls/logs.ts';
import { acceptCall, beginCall, type CalledHost, refuseCall } from '../../between/calls/opening.ts';
import type { EngineLogLine } from '../../drivers/engine/engine.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';

const hostLogsRequest = object({
  proxy: flag,
  follow: flag,
  tail: optional(integer()),
  sinceMs: optional(integer()),
});
export type HostLogsRequest = ReturnType<typeof hostLogsRequest>;

type Options = HostLogsRequest & { signal: AbortSignal };
export type HostLog = AsyncIterable<EngineLogLine>;

export interface ProxyLogContext {
  domains: { proxyLog(options: Options): Promise<HostLog | null> };
}

const NO_PROXY = 'this host has no proxy: `shoal domain ls` shows the domains and their problems';

/** Only the proxy's log needs a member, so an agent that cannot join still shows its own. Throws ApiError. */
export async function openHostLog(
  member: ProxyLogContext | null | undefined,
  options: Options,
): Promise<HostLog> {
  if (!options.proxy) return recentAgentLog.read(options);
  const log = await member?.domains.proxyLog(options).catch((error) => {
    throw new ApiError('UNREACHABLE', `the log of the proxy cannot be read: ${firstLineOf(error)}`);
  });
  if (!log) throw new ApiError('NOT_RUNNING', NO_PROXY);
  return log;
}

export async function serveHostLogs(
  member: ProxyLogContext,
  request: unknown,
  stream: CallStream,
): Promise<void> {
  const options = { ...hostLogsRequest(request, 'request'), signal: stream.closed };
  const log = await openHostLog(member, options).catch((error: ApiError) => error);
  if (log instanceof ApiError) return refuseCall(stream, log.failure.code, log.failure.message);
  await acceptCall(stream);
  await sendLogLines(() => log, stream);
}

/** Throws CallRefused unless the log is open there. */
export async function remoteHostLog(
  stream: CallStream,
  request: HostLogsRequest,
  peer: CalledHost,
): Promise<HostLog> {
  await beginCall(stream, 'hostLogs', request, peer);
  return receiveLogLines(stream);
}
