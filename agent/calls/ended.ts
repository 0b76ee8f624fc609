/** The call `ended`: which ended containers of a service another host still has. */
import type { EndedContainer } from '../../protocol/queries/ended.ts';
import { decode } from '../../protocol/wire/codec.ts';
import { integer, list, object, optional, text } from '../../protocol/wire/shape.ts';
import type { CallStream } from '../mesh/mesh.ts';
import { begin, type Peer, reply } from './opening.ts';

const request = object({ service: text(200) });
/** Most containers in one answer, as a message has a size limit. A host keeps one ended container for each slot. */
const MOST = 2_000;
const answer = object({
  containers: list(
    object({
      slot: text(200),
      container: text(300),
      containerId: text(100),
      endedMs: integer(),
      generation: optional(text(80)),
    }),
    MOST,
  ),
});

export async function serveEnded(
  endedOf: (service: string) => EndedContainer[],
  options: unknown,
  stream: CallStream,
): Promise<void> {
  const { service } = request(options, 'request');
  await reply(stream, { containers: endedOf(service).slice(0, MOST) });
}

/** Throws CallRefused when the other agent is too old for this call, or one line when the stream breaks. */
export async function remoteEnded(
  stream: CallStream,
  service: string,
  peer: Peer,
): Promise<EndedContainer[]> {
  await begin(stream, 'ended', { service }, peer);
  const bytes = await stream.read();
  await stream.end();
  if (!bytes) throw new Error('the connection broke');
  return answer(decode(bytes), 'containers').containers;
}
