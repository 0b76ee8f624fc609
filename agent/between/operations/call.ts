/**
 * Carries an operation over a call: the request goes there as JSON in pieces, and each line comes back as one
 * message.
 */

import { z } from 'zod';
import type { Caller } from '../../../protocol/base/contract/rights.ts';
import { isErrorCode } from '../../../protocol/base/failures/errors.ts';
import { OutcomeUnknown } from '../../base/api-error.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import { acceptCall, beginCall, type CalledHost, CallRefused } from '../calls/opening.ts';
import { type Operation, runOperation } from './operation.ts';
import { MAX_BODY_BYTES } from './own-routes.ts';

const PIECE_BYTES = 64 * 1024;
/** The other agent sends a line every few seconds. */
const SILENCE_MS = 30_000;

const row = z.object({
  name: z.string(),
  host: z.string().nullable(),
  state: z.string(),
  message: z.string().nullable(),
  detail: z.string().nullable(),
  kind: z.enum(['done', 'watch', 'wait', 'failure']),
});

const line = z.union([
  z.object({ step: z.string() }),
  z.object({ message: z.string() }),
  z.object({ note: z.string() }),
  z.object({ progress: z.array(z.string()), rows: z.array(row).optional() }),
  z.object({ output: z.string() }),
  z.object({ error: z.object({ code: z.string(), message: z.string() }) }),
  z.object({ result: z.looseObject({}) }),
]);

/** `operationOf` gets the request's body, which is untrusted. */
export async function serveOperation(
  operationOf: (body: unknown) => Operation<object>,
  stream: CallStream,
): Promise<void> {
  await acceptCall(stream);
  const pieces: Uint8Array[] = [];
  let bytes = 0;
  for (let piece = await stream.read(); piece; piece = await stream.read()) {
    bytes += piece.length;
    if (bytes > MAX_BODY_BYTES) throw new Error('the request is too long');
    pieces.push(piece);
  }
  const body: unknown = JSON.parse(Buffer.concat(pieces).toString());
  await runOperation(
    (report) => operationOf(body)(report),
    (sent) => stream.write(Buffer.from(JSON.stringify(sent))),
  );
  await stream.end();
}

/** The result has the type that the call's contract gives it: the other agent is a member. */
export const remoteOperation =
  <T>(stream: CallStream, call: string, body: unknown, peer: CalledHost, caller?: Caller): Operation<T> =>
  async (report) => {
    await beginCall(stream, call, { caller: caller?.name ?? null }, peer);
    const bytes = Buffer.from(JSON.stringify(body));
    for (let at = 0; at < bytes.length; at += PIECE_BYTES)
      await stream.write(bytes.subarray(at, at + PIECE_BYTES));
    await stream.end();
    for (;;) {
      const next = line.parse(JSON.parse(await nextLine(stream, peer)));
      if ('result' in next) return next.result as T;
      if (!('error' in next)) report(next);
      else
        throw new CallRefused(
          isErrorCode(next.error.code) ? next.error.code : 'INTERNAL',
          next.error.message,
        );
    }
  };

export async function nextLine(stream: CallStream, { name }: CalledHost): Promise<string> {
  const late = setTimeout(() => stream.abort('it stopped responding'), SILENCE_MS);
  try {
    const bytes = await stream.read();
    if (!bytes) throw new Error('it closed the connection');
    return Buffer.from(bytes).toString();
  } catch (error) {
    throw new OutcomeUnknown('UNREACHABLE', `lost contact with the agent of ${name}: ${firstLineOf(error)}`);
  } finally {
    clearTimeout(late);
  }
}
