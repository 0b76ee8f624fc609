/** The call `usage`: the CPU and memory usage of another host's containers. */
import { integer, list, object, text } from '../../../protocol/wire/shape.ts';
import { textOf } from '../../base/system/error-text.ts';
import type { ContainerUsage, Engine } from '../../drivers/engine/engine.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import { begin, type Peer, receive, refuse, reply } from './opening.ts';

/** Most containers in one answer, as a message has a size limit and a host may run thousands. */
const MOST = 2_000;
const answer = object({
  containers: list(object({ container: text(300), cpuMille: integer(), memoryBytes: integer() }), MOST),
});

export async function serveUsage(engine: Engine, stream: CallStream): Promise<void> {
  let containers: ContainerUsage[];
  try {
    containers = await engine.containerUsage();
  } catch (error) {
    return refuse(stream, 'NOT_RUNNING', textOf(error));
  }
  await reply(stream, { containers: containers.slice(0, MOST) });
}

/** Throws CallRefused when the other engine does not answer, or one line when the stream breaks. */
export async function remoteUsage(stream: CallStream, peer: Peer): Promise<ContainerUsage[]> {
  await begin(stream, 'usage', {}, peer);
  return answer(await receive(stream), 'usage').containers;
}
