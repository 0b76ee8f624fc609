/** Defines a call that changes something, and whose answer only says whether it succeeded. A host may also call itself. */
import type { HostId } from '../../../protocol/base/identity.ts';
import type { Check } from '../../../protocol/base/wire/shape.ts';
import { ApiError } from '../../base/api-error.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import type { Asking } from './ask-hosts.ts';
import { accept, begin, CallRefused, kindOfError, refuse } from './opening.ts';
import { peerOf, reach } from './reach.ts';

const ANSWER_MS = 30_000;

const codeOf = (error: unknown) =>
  error instanceof ApiError ? error.failure.code : error instanceof CallRefused ? error.code : 'UNREACHABLE';

export const order = <Parts, Wanted extends object>(
  call: string,
  check: Check<Wanted>,
  here: (parts: Parts, wanted: Wanted) => Promise<unknown>,
) => ({
  serve: (parts: Parts, request: unknown, stream: CallStream): Promise<void> =>
    here(parts, check(request, call)).then(
      () => accept(stream).then(() => stream.end()),
      (error) => refuse(stream, codeOf(error), firstLineOf(error), kindOfError(error)),
    ),
  /** Throws ApiError: "SUBJECT on HOST: why". */
  async give(member: Asking & Parts, host: HostId, wanted: Wanted, subject: string): Promise<void> {
    const peer = peerOf(member, host);
    try {
      if (host === member.identity.host) return void (await here(member, wanted));
      const stream = await reach(member, host, AbortSignal.timeout(ANSWER_MS));
      await begin(stream, call, wanted, peer);
      await stream.end();
    } catch (error) {
      throw new ApiError(
        codeOf(error),
        `${subject} on ${peer.name}: ${firstLineOf(error)}`,
        kindOfError(error),
      );
    }
  },
});
