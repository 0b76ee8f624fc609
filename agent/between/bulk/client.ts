/**
 * Lets a carrier share the socket of a client, so that the payload of the client's session does not pass this
 * agent.
 */

import { takeBuffered } from '../../base/system/buffered.ts';
import type { ExecOutput, ExecSession } from '../../drivers/engine/engine.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import type { CalledHost } from '../calls/opening.ts';
import type { ClientCarrierMethods } from './client-carrier.ts';
import type { BulkChild } from './process.ts';
import { remoteBulkSession, type StartBulkCarrier } from './session.ts';

const PROGRAM = new URL('./client-carrier.ts', import.meta.url);
const GONE = 'the caller is gone';

/**
 * Begins a session on another host for a client of the API. `read`: the payload is the output; `write`: the
 * input.
 */
export async function openClientBulkSession(
  stream: CallStream,
  call: string,
  request: { action: 'read' | 'write' },
  peer: CalledHost,
): Promise<ExecSession> {
  const { session, startCarrier } = await remoteBulkSession(stream, call, request, peer);
  if (!startCarrier) return session;
  return (request.action === 'read' ? reading : writing)(session, startCarrier);
}

function reading(session: ExecSession, startCarrier: StartBulkCarrier): ExecSession {
  let carrier: BulkChild<ClientCarrierMethods> | undefined;
  let carried: Promise<void> | undefined;
  async function* output(): AsyncIterable<ExecOutput> {
    // The other host knows best why the payload broke off, so its error comes first.
    await carried?.catch(() => undefined);
    yield* session.output;
    await carried;
  }
  return {
    ...session,
    output: output(),
    carryOutput(client) {
      carried = (async () => {
        carrier = startCarrier<ClientCarrierMethods>(PROGRAM, {}, client);
        await carrier.remote.toClient();
      })();
    },
    // The end of the input would close the call while the payload is under way.
    endInput: () => undefined,
    close() {
      session.close();
      carrier?.end(GONE);
    },
  };
}

function writing(session: ExecSession, startCarrier: StartBulkCarrier): ExecSession {
  let carrier: BulkChild<ClientCarrierMethods> | undefined;
  return {
    ...session,
    async carryInput(client, rest) {
      // Starting the carrier stops this agent's reading, so no byte is read between these two lines.
      const early = Buffer.concat([rest, takeBuffered(client)]);
      carrier = startCarrier<ClientCarrierMethods>(PROGRAM, {}, client);
      await carrier.remote.fromClient(early);
    },
    write: async () => undefined,
    endInput: () => void carrier?.remote.endPayload().catch(() => undefined),
    close() {
      session.close();
      carrier?.end(GONE);
    },
  };
}
