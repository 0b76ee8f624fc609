/** The call `composeProject`: counts the containers that a Compose project, and the stack of its name, have on another host. */
import { decode, encode } from '../../protocol/wire/codec.ts';
import { integer, object, text } from '../../protocol/wire/shape.ts';
import type { Presence } from '../compose/containers.ts';
import type { CallStream } from '../mesh/mesh.ts';
import { accept, begin, type Peer, refuse } from './opening.ts';

const question = object({ stack: text(300) });
const presence = object({
  running: integer(0, 1_000_000),
  all: integer(0, 1_000_000),
  tasks: integer(0, 1_000_000),
});

export async function serveComposeProject(
  look: (stack: string) => Promise<Presence>,
  isOperator: boolean,
  request: unknown,
  stream: CallStream,
): Promise<void> {
  if (!isOperator)
    return refuse(
      stream,
      'NOT_ALLOWED',
      'a host that joined as a worker cannot ask other hosts for their containers',
    );
  const found = await look(question(request, 'request').stack);
  await accept(stream);
  await stream.write(encode(found));
  await stream.end();
}

export async function remoteComposeProject(stream: CallStream, stack: string, peer: Peer): Promise<Presence> {
  await begin(stream, 'composeProject', { stack }, peer);
  const bytes = await stream.read();
  if (!bytes) throw new Error('the connection broke');
  return presence(decode(bytes), 'project');
}
