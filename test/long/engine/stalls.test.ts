/** A real dockerd that stands still for moments, as on a host that swaps. */
import { expect, it } from 'vitest';
import { delay } from '../../../agent/base/waiting.ts';
import { connectDocker } from '../../../agent/drivers/engine/docker/connection.ts';
import { expectOpen } from '../../../agent/drivers/engine/docker/leaving.ts';
import { TIMING } from '../../../agent/drivers/engine/timing.ts';
import { raiseDockerd, whyNoDockerd } from '../../engine/dockerd.ts';

it.skipIf(whyNoDockerd())('an engine that stalls is never taken for one that is ending', async () => {
  const daemon = await raiseDockerd();
  const connection = connectDocker({ url: daemon.url, socketPath: daemon.socket });
  const faults: string[] = [];
  try {
    for (let round = 0; round < 10; round += 1) {
      await connection.call('answer', 60_000, { path: '/_ping' });
      await daemon.freeze();
      const asking = expectOpen(connection, TIMING).catch(({ message }) => faults.push(message));
      await delay(1_500);
      daemon.thaw();
      await asking;
    }
  } finally {
    connection.close();
    await daemon.close();
  }
  expect(faults).toEqual([]);
});
