/** The calls with which a host lists, follows and cancels the operations of other hosts. */

import type { OperationInfo } from '../../../protocol/base/contract/operations.ts';
import { REDACTED_TEXT } from '../../../protocol/base/formats/passwords.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { elideMiddle } from '../../../protocol/base/text/shorten.ts';
import { flag, list, nullable, object, optional, text } from '../../../protocol/base/wire/shape.ts';
import { hostName, liveHosts } from '../../../protocol/membership/verdict/view.ts';
import { isOperator } from '../../../protocol/model/objects/readers.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import { type AskContext, answeredOnly } from '../calls/ask-hosts.ts';
import { acceptCall, beginCall } from '../calls/opening.ts';
import { commandCall } from '../calls/order.ts';
import { emptyRequestShape, queryCall } from '../calls/question.ts';
import { calledHostOf, openCallTo } from '../calls/reach.ts';
import { nextLine } from './call.ts';
import type { OperationRegistry } from './registry.ts';

export interface OperationsContext extends AskContext {
  operations: OperationRegistry;
}

type Parts = Pick<OperationsContext, 'operations'>;

const ANSWER_MS = 2_000;
const MAX_LETTERS = 1_000;

const words = text(4 * MAX_LETTERS);
const idShape = object({ id: text(40) });
const infoShape = object({
  id: text(40),
  title: words,
  since: words,
  endedAt: optional(words),
  state: words,
  caller: nullable(words),
  user: optional(words),
  isCancellable: flag,
  about: optional(object({ action: words, name: words })),
  error: nullable(object({ code: words, message: words, kind: optional(words) })),
});

/** `hidesOutput`: a worker asks, and an error may quote the output of a task. */
export const listOperationsCall = queryCall({
  call: 'operations',
  wanted: emptyRequestShape,
  key: 'operations',
  answer: list(infoShape),
  here: async ({ operations, hidesOutput }: Parts & { hidesOutput?: boolean }) =>
    operations.list().map(({ error, ...info }) => {
      const message = hidesOutput ? REDACTED_TEXT : elideMiddle(error?.message ?? '', MAX_LETTERS);
      const title = elideMiddle(info.title, MAX_LETTERS);
      return infoShape({ ...info, title, error: error && { ...error, message } }, 'operation');
    }),
});

export const cancelOperationCall = commandCall('cancelOperation', idShape, async (member: Parts, { id }) =>
  member.operations.cancel(id),
);

/** Leaves out the hosts that do not answer, and workers, which change nothing. */
export async function askOperationsOfOthers(
  member: OperationsContext,
): Promise<{ host: HostId; info: OperationInfo }[]> {
  const hosts = member.loop.read((state) =>
    liveHosts(state).filter((host) => host !== state.self && isOperator(state, host)),
  );
  const asked = await listOperationsCall.ask(member, hosts, ANSWER_MS, {}, { isOptional: true });
  return answeredOnly(asked).flatMap(({ host, answer }) => {
    const name = member.loop.read((state) => hostName(state, host));
    return answer.map((one) => ({ host, info: { ...(one as OperationInfo), host: name } }));
  });
}

export async function serveOperationLines(
  member: Parts,
  request: unknown,
  stream: CallStream,
): Promise<void> {
  const follow = member.operations.follow(idShape(request, 'request').id);
  await acceptCall(stream);
  await follow((line) => stream.write(Buffer.from(JSON.stringify(line))), stream.closed);
  await stream.end();
}

/** Like `follow` of the registry, for the operation of another host. */
export const followOnHost =
  (member: AskContext, host: HostId, id: string): ReturnType<OperationRegistry['follow']> =>
  async (write, gone) => {
    const peer = calledHostOf(member, host);
    const stream = await openCallTo(member, host, gone);
    await beginCall(stream, 'followOperation', { id }, peer);
    for (;;) {
      const line: object = JSON.parse(await nextLine(stream, peer));
      await write('operation' in line ? { operation: { ...Object(line.operation), host: peer.name } } : line);
      if ('result' in line || 'error' in line) return stream.end();
    }
  };
