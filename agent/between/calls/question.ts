/** Defines calls with one request and one answer. A host may also ask itself. */
import type { HostId } from '../../../protocol/base/identity.ts';
import { object, type Validator } from '../../../protocol/base/wire/shape.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import { type AskContext, askHosts, type HostAnswer } from './ask-hosts.ts';
import { beginCall, receiveMessage, refuseCall, replyToCall } from './opening.ts';

interface Declaration<Parts, Wanted, Answer> {
  call: string;
  wanted: Validator<Wanted>;
  answer: Validator<Answer>;
  /** the key of the message that has the answer; absent: the answer is the whole message */
  key?: string;
  /** If this throws, the caller gets the first line as the reason. */
  here(parts: Parts, wanted: NoInfer<Wanted>): Promise<NoInfer<Answer>>;
}

export const emptyRequestShape = object({});

export const queryCall = <Parts, Wanted extends object, Answer>({
  call,
  key,
  here,
  ...check
}: Declaration<Parts, Wanted, Answer>) => ({
  serve: (parts: Parts, request: unknown, stream: CallStream): Promise<void> =>
    here(parts, check.wanted(request, call)).then(
      (answer) => replyToCall(stream, key ? { [key]: answer } : answer),
      (error) => refuseCall(stream, 'NOT_RUNNING', firstLineOf(error)),
    ),
  ask: (
    member: AskContext & Parts,
    hosts: HostId[],
    ms: number,
    wanted: Wanted,
    { isOptional = false } = {},
  ): Promise<HostAnswer<Answer>[]> =>
    askHosts(member, hosts, ms, {
      isOptional,
      here: () => here(member, wanted),
      async there(stream, peer) {
        await beginCall(stream, call, wanted, peer);
        const message = await receiveMessage(stream).finally(() => stream.end());
        return check.answer(key ? Object(message)[key] : message, call);
      },
    }),
});
