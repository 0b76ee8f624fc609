/** The endpoint that replaces a Compose project. The agent of the project's host does the work, so the loss of this host does no harm. */
import type { Replacement } from '../../../../protocol/contract/operations.ts';
import { ApiError } from '../../../base/api-error.ts';
import { peerOf, reach } from '../../../between/calls/reach.ts';
import { remoteOperation } from '../../../between/operations/call.ts';
import type { Operation } from '../../../between/operations/operation.ts';
import type { Planned } from '../../../between/operations/registry.ts';
import { findProject, hostNames } from '../../../data/replace-compose/find.ts';
import { replaceCompose } from '../../../data/replace-compose/replace.ts';
import { readRequest } from '../../../data/replace-compose/request.ts';
import type { Answer } from '../../../loop/core.ts';
import { memberOf, type Request } from '../../requests/handler.ts';

export function beginReplaceCompose(request: Request): Planned<Answer<Replacement>> {
  const { stack } = readRequest(request.body).deploy;
  const member = memberOf(request);
  if (member.loop.read(({ identity }) => identity.role) !== 'operator')
    throw new ApiError('NOT_ALLOWED', 'this host joined as a worker: give the command on an operator host');
  const run: Operation<Answer<Replacement>> = async (report) => {
    const { host, others } = await findProject(member, stack);
    if (others.length > 0)
      report({ note: `another Compose project ${stack} goes on running on ${hostNames(member, others)}` });
    if (host === member.identity.host) return replaceCompose(member, request.body, request.caller)(report);
    const stream = await reach(member, host, member.compose.closing);
    return remoteOperation<Answer<Replacement>>(
      stream,
      'replaceCompose',
      request.body,
      peerOf(member, host),
      request.caller,
    )(report);
  };
  return { title: `replace the Compose project ${stack}`, isCancellable: false, run };
}
