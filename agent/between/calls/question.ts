/** Defines calls with one request and one answer. A host may also ask itself. */
import type { HostId } from '../../../protocol/base/identity.ts';
import { type Check, object } from '../../../protocol/base/wire/shape.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import { type Asked, type Asking, askHosts } from './ask-hosts.ts';
import { begin, receive, refuse, reply } from './opening.ts';

interface Declaration<Parts, Wanted, Answer> {
  call: string;
  wanted: Check<Wanted>;
  answer: Check<Answer>;
  /** the key of the message that has the answer; absent: the answer is the whole message */
  key?: string;
  /** If this throws, the caller gets the first line as the reason. */
  here(parts: Parts, wanted: NoInfer<Wanted>): Promise<NoInfer<Answer>>;
}

export const NOTHING = object({});

export const question = <Parts, Wanted extends object, Answer>({
  call,
  key,
  here,
  ...check
}: Declaration<Parts, Wanted, Answer>) => ({
  serve: (parts: Parts, request: unknown, stream: CallStream): Promise<void> =>
    here(parts, check.wanted(request, call)).then(
      (answer) => reply(stream, key ? { [key]: answer } : answer),
      (error) => refuse(stream, 'NOT_RUNNING', firstLineOf(error)),
    ),
  ask: (
    member: Asking & Parts,
    hosts: HostId[],
    ms: number,
    wanted: Wanted,
    { isOptional = false } = {},
  ): Promise<Asked<Answer>[]> =>
    askHosts(member, hosts, ms, {
      isOptional,
      here: () => here(member, wanted),
      async there(stream, peer) {
        await begin(stream, call, wanted, peer);
        const message = await receive(stream).finally(() => stream.end());
        return check.answer(key ? Object(message)[key] : message, call);
      },
    }),
});
