/** The call `writers`: the running containers of another host that write some volumes. */
import type { Writer } from '../../../protocol/engine.ts';
import { flag, list, nullable, object, text } from '../../../protocol/wire/shape.ts';
import { begin, type Peer, receive, reply } from '../../between/calls/opening.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import { MOST_VOLUMES, volumeName } from './call-volumes.ts';

const MOST_WRITERS = 1_000;
const question = object({ names: list(volumeName, MOST_VOLUMES) });
const label = nullable(text());
const writer = object({
  ...{ container: text(), image: text(), volumes: list(volumeName, MOST_VOLUMES) },
  ...{ claim: label, service: label, stack: label, isOneOff: flag },
});

export async function serveWriters(engine: Engine, request: unknown, stream: CallStream): Promise<void> {
  const writers = (await engine.writers?.(question(request, 'writers').names)) ?? [];
  await reply(stream, writers.slice(0, MOST_WRITERS));
}

export async function remoteWriters(
  stream: CallStream,
  peer: Peer,
  names: readonly string[],
): Promise<Writer[]> {
  await begin(stream, 'writers', { names }, peer);
  return list(writer, MOST_WRITERS)(await receive(stream), 'writers');
}
