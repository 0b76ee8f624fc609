/**
 * Detects that the engine is shutting down. During shutdown the engine first stops its containers. Meanwhile
 * it answers on existing connections, and reports each stop as if the container had exited by itself. But it
 * accepts no new connections, or systemd queues them for the next engine.
 */
import { settledWithin } from '../../../base/waiting.ts';
import type { EngineTiming } from '../timing.ts';
import { type DockerApi, DockerFailed } from './connection.ts';
import { readEngineStartId } from './info.ts';

/** A ping that takes longer is late. */
const LATE_MS = 250;
/**
 * The engine counts as shutting down after this many timely pings in a row on an old connection, while a new
 * connection gets no answer.
 */
const PROOFS = 8;

/** Rejects if the engine does not answer a ping on a new connection. */
export async function assertEngineAnswers(
  connection: DockerApi,
  { pingDeadlineMs }: EngineTiming,
): Promise<void> {
  const ping = (isFresh: boolean) =>
    connection.call('answer a ping', pingDeadlineMs, { path: '/_ping', isFresh });
  const fresh = ping(true);
  // One answer proves nothing: a busy engine serves its old connections before it accepts a new connection.
  for (let proofs = 0; !(await settledWithin(fresh, LATE_MS));) {
    const old = ping(false);
    const isInTime = await settledWithin(old, LATE_MS);
    await Promise.race([fresh, old]);
    proofs = isInTime ? proofs + 1 : 0;
    if (proofs === PROOFS && !(await settledWithin(fresh, 0)))
      throw new DockerFailed('the engine is shutting down: it accepts no new connections');
  }
  await fresh;
}

/** Like `assertEngineAnswers`, but also rejects if the engine has restarted since `startId`. */
export async function assertSameEngineRun(
  connection: DockerApi,
  startId: string,
  timing: EngineTiming,
): Promise<void> {
  await assertEngineAnswers(connection, timing);
  if ((await readEngineStartId(connection, timing.busyMs)) !== startId)
    throw new DockerFailed('the engine was restarted');
}
