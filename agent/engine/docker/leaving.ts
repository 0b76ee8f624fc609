/**
 * Finds out whether the engine is ending. An ending engine first ends its containers. Until then it answers on existing
 * connections, and reports each end as if the container had ended by itself. But it accepts no new connections, or systemd holds
 * them for the next engine.
 */
import { settledWithin } from '../pace.ts';
import type { Timing } from '../timing.ts';
import { CallFailed, type Connection } from './connection.ts';
import { readStartId } from './info.ts';

/** A ping that takes longer is late. */
const LATE_MS = 250;
/** An ending engine answers this many pings in a row in time on an old connection, while a new connection gets no answer. */
const PROOFS = 8;

/** Rejects if the engine does not answer a ping on a new connection. */
export async function expectOpen(connection: Connection, { pingDeadlineMs }: Timing): Promise<void> {
  const ping = (isFresh: boolean) =>
    connection.call('answer a ping', pingDeadlineMs, { path: '/_ping', isFresh });
  const fresh = ping(true);
  // One answer proves nothing: a busy engine that catches up serves its old connections before it accepts a new one.
  for (let proofs = 0; !(await settledWithin(fresh, LATE_MS)); ) {
    const old = ping(false);
    const isInTime = await settledWithin(old, LATE_MS);
    await Promise.race([fresh, old]);
    proofs = isInTime ? proofs + 1 : 0;
    if (proofs === PROOFS && !(await settledWithin(fresh, 0)))
      throw new CallFailed('the engine is ending: it takes no new connections');
  }
  await fresh;
}

/** Also rejects if another engine answers by now. */
export async function expectStaying(connection: Connection, startId: string, timing: Timing): Promise<void> {
  await expectOpen(connection, timing);
  if ((await readStartId(connection, timing.busyMs)) !== startId)
    throw new CallFailed('the engine was started anew');
}
