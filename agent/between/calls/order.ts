/**
 * Defines a call that changes something, and whose answer only says whether it succeeded. A host may also
 * call itself.
 */
import type { HostId } from '../../../protocol/base/identity.ts';
import type { Validator } from '../../../protocol/base/wire/shape.ts';
import { ApiError } from '../../base/api-error.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import type { AskContext } from './ask-hosts.ts';
import { acceptCall, beginCall, CallRefused, kindOfError, refuseCall } from './opening.ts';
import { calledHostOf, openCallTo } from './reach.ts';

const ANSWER_MS = 30_000;

const codeOf = (error: unknown) =>
  error instanceof ApiError ? error.failure.code : error instanceof CallRefused ? error.code : 'UNREACHABLE';

export const commandCall = <Parts, Wanted extends object>(
  call: string,
  check: Validator<Wanted>,
  here: (parts: Parts, wanted: Wanted) => Promise<unknown>,
) => ({
  serve: (parts: Parts, request: unknown, stream: CallStream): Promise<void> =>
    here(parts, check(request, call)).then(
      () => acceptCall(stream).then(() => stream.end()),
      (error) => refuseCall(stream, codeOf(error), firstLineOf(error), kindOfError(error)),
    ),
  /** Throws ApiError: "SUBJECT on HOST: why". */
  async give(member: AskContext & Parts, host: HostId, wanted: Wanted, subject: string): Promise<void> {
    const peer = calledHostOf(member, host);
    try {
      if (host === member.identity.host) return void (await here(member, wanted));
      const stream = await openCallTo(member, host, AbortSignal.timeout(ANSWER_MS));
      await beginCall(stream, call, wanted, peer);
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
