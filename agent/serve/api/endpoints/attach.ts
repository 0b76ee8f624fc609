/** Attaches a client to a one-off command, on whichever host gets to start it. */
import { z } from 'zod';
import { viewSlot } from '../../../../protocol/auction/slots/slots.ts';
import { AWAITS_ATTACH_LABEL } from '../../../../protocol/base/formats/labels.ts';
import type { HostId } from '../../../../protocol/base/identity.ts';
import type { State } from '../../../../protocol/base/state.ts';
import { hostName } from '../../../../protocol/membership/verdict/view.ts';
import { ApiError } from '../../../base/api-error.ts';
import { delay } from '../../../base/waiting.ts';
import { remoteAttach } from '../../../between/calls/attach.ts';
import type { ExecSession } from '../../../drivers/engine/engine.ts';
import { validateBody } from '../../../features/inputs/body.ts';
import { requireService } from '../../../features/inputs/named-service.ts';
import { type ApiRequest, memberOf, readState } from '../../requests/handler.ts';
import { beginRemoteSession, type SessionContext } from '../session.ts';
import { terminalSizeShape } from './exec.ts';

/** The client asks again after this time, since an image may take minutes to arrive. */
const WAIT_MS = 10_000;
const LOOK_MS = 50;

const attachBody = z.strictObject({ size: terminalSizeShape.optional() });

/**
 * Returns the host that is about to start the command, if there is one yet. Throws once it is too late to
 * attach.
 */
function starterOf(state: State, id: string): HostId | undefined {
  const service = state.services.get(id);
  const holder = service?.slots[0] && viewSlot(state, service, service.slots[0]).holder;
  if (!service || (holder && (holder.body.finished || holder.body.container !== null)))
    throw new ApiError('NOT_RUNNING', 'the command has started or ended without this client');
  return holder ? holder.row.origin : undefined;
}

export async function beginAttach(request: ApiRequest<SessionContext>): Promise<ExecSession> {
  const member = memberOf(request);
  const { size } = validateBody(attachBody, request.body ?? {});
  const { id, name, spec } = readState(request, (state) =>
    requireService(state, request.params['service'] ?? ''),
  );
  if (spec.TaskTemplate.ContainerSpec.Labels?.[AWAITS_ATTACH_LABEL] === undefined)
    throw new ApiError('BAD_REQUEST', `${name} is not waiting for a client: use POST /run with \`attach\``);

  function attachAt(hostId: HostId): Promise<ExecSession> {
    if (hostId === member.identity.host) return member.engine.attach(id, size);
    const host = readState(request, (state) => hostName(state, hostId));
    return beginRemoteSession(
      member,
      { hostId, host, subject: name, where: `where ${name} runs` },
      (stream, peer) => remoteAttach(stream, { service: id, size }, peer),
    );
  }

  for (const end = performance.now() + WAIT_MS; performance.now() < end; await delay(LOOK_MS)) {
    const hostId = readState(request, (state) => starterOf(state, id));
    // If the command cannot start there, another host may try. The operation reports the reason.
    const session = hostId && (await attachAt(hostId).catch(() => undefined));
    if (session) return session;
  }
  throw new ApiError('BUSY', `${name} has not started yet: try again`);
}
