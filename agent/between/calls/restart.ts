/** The call `restart`: another host replaces the container of a task. */
import { STILL_STARTING } from '../../../protocol/commands/restart.ts';
import type { Failure } from '../../../protocol/contract/errors.ts';
import { object, text } from '../../../protocol/wire/shape.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import type { Loop } from '../../loop/loop.ts';
import { accept, begin, type Peer, refuse } from './opening.ts';

/** Replaces the container of a task here. Null: the restart has begun. */
export const restartHere = (command: Loop['command'] | null, slot: string): Promise<Failure | null> =>
  new Promise((resolve) => {
    if (!command) return resolve(STILL_STARTING);
    command({ command: 'restartTask', slot }, (result) => resolve(result.ok ? null : result.failure));
  });

const wanted = object({ slot: text(80) });

/** Answers the call. `restart` returns null once the restart has begun. */
export async function serveRestart(
  restart: (slot: string) => Promise<Failure | null>,
  request: unknown,
  stream: CallStream,
): Promise<void> {
  const refused = await restart(wanted(request, 'restart').slot);
  if (refused) return refuse(stream, refused.code, refused.message);
  await accept(stream);
  await stream.end();
}

/** Throws CallRefused with the other host's reason. */
export async function remoteRestart(stream: CallStream, slot: string, peer: Peer): Promise<void> {
  await begin(stream, 'restart', { slot }, peer);
  await stream.end();
}
