/** The call `composeProject`: counts the containers that a Compose project, and the stack of its name, have on another host. */
import { integer, object, text } from '../../../protocol/wire/shape.ts';
import { begin, type Peer, receive, reply } from '../../between/calls/opening.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import type { Presence } from './containers.ts';

const question = object({ stack: text(300) });
const presence = object({
  running: integer(0, 1_000_000),
  all: integer(0, 1_000_000),
  tasks: integer(0, 1_000_000),
});

export async function serveComposeProject(
  look: (stack: string) => Promise<Presence>,
  request: unknown,
  stream: CallStream,
): Promise<void> {
  const found = await look(question(request, 'request').stack);
  await reply(stream, found);
}

export async function remoteComposeProject(stream: CallStream, stack: string, peer: Peer): Promise<Presence> {
  await begin(stream, 'composeProject', { stack }, peer);
  return presence(await receive(stream), 'project');
}
