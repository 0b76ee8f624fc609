/** Streams the log of any host's agent or proxy as lines of JSON. */

import type { ServerResponse } from 'node:http';
import { failure } from '../../../../protocol/base/failures/errors.ts';
import { findHost } from '../../../../protocol/model/services/find.ts';
import { ApiError } from '../../../base/api-error.ts';
import { firstLineOf } from '../../../base/system/error-text.ts';
import type { AskContext } from '../../../between/calls/ask-hosts.ts';
import { CallRefused } from '../../../between/calls/opening.ts';
import { calledHostOf, openCallTo } from '../../../between/calls/reach.ts';
import {
  type HostLog,
  type HostLogsRequest,
  openHostLog,
  type ProxyLogContext,
  remoteHostLog,
} from '../../../features/gather/host-logs.ts';
import { joinLogPieces } from '../../../features/gather/whole-lines.ts';
import { orFail } from '../../../features/inputs/or-fail.ts';
import { type ApiRequest, memberOf, readState } from '../../requests/handler.ts';
import { openJsonLines } from '../../requests/lines.ts';
import { wholeNumberParam } from '../../requests/query.ts';

type LogRequest = ApiRequest<AskContext & ProxyLogContext>;

export async function streamHostLogs(request: LogRequest, response: ServerResponse): Promise<void> {
  const { query } = request;
  const wanted = {
    proxy: query.get('proxy') === 'true',
    follow: query.get('follow') === 'true',
    tail: wholeNumberParam(query, 'tail'),
    sinceMs: wholeNumberParam(query, 'sinceMs'),
  };
  const gone = new AbortController();
  response.once('close', () => gone.abort());
  const { host, log } = await open(request, wanted, gone.signal);
  const task = wanted.proxy ? 'proxy' : 'agent';
  const lines = openJsonLines(response);
  const interrupt = (why: string) =>
    lines.write({ error: failure('UNREACHABLE', `the log of ${host} was interrupted: ${why}`) });
  try {
    // Caddy logs to standard error, but here its log is the answer.
    for await (const line of joinLogPieces(log))
      await lines.write({ task, host, ...line, stream: wanted.proxy ? 'stdout' : line.stream });
    if (wanted.follow) await interrupt(`its ${task} has stopped`);
  } catch (error) {
    await interrupt(firstLineOf(error));
  }
  lines.end();
}

async function open(
  request: LogRequest,
  wanted: HostLogsRequest,
  signal: AbortSignal,
): Promise<{ host: string; log: HostLog }> {
  const name = request.query.get('host');
  const id = name === null ? null : orFail(readState(request, (state) => findHost(state, name)));
  if (id === null || id === memberOf(request).identity.host)
    return { host: request.host.name, log: await openHostLog(request.host.member, { ...wanted, signal }) };
  const member = memberOf(request);
  const peer = calledHostOf(member, id);
  try {
    const stream = await openCallTo(member, id, signal);
    return { host: peer.name, log: await remoteHostLog(stream, wanted, peer) };
  } catch (error) {
    if (error instanceof CallRefused) throw new ApiError(error.code, `${peer.name}: ${error.message}`);
    throw new ApiError(
      'UNREACHABLE',
      `${peer.name} cannot be reached (${firstLineOf(error)}): if its agent is down, run \`journalctl -u shoal\` there`,
    );
  }
}
