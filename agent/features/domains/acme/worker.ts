/** The thread of one order, see `thread.ts`. Any error other than a refusal or rate limit of the CA ends the thread. */
import { once } from 'node:events';
import { parentPort, workerData } from 'node:worker_threads';
import { obtain } from './authority.ts';
import { RateLimit, Refusal } from './problem.ts';
import type { FromWorker } from './thread.ts';

async function tell(message: FromWorker): Promise<void> {
  parentPort!.postMessage(message);
  await once(parentPort!, 'message');
}

void obtain(workerData, {
  check: () => tell({ kind: 'check' }),
  onOrdered: (url) => tell({ kind: 'ordered', url }),
  publish: (value) => tell({ kind: 'publish', value }),
  withdraw: (value) => tell({ kind: 'withdraw', value }),
}).then(
  (chain) => tell({ kind: 'issued', chain }),
  (error: unknown) => {
    if (error instanceof Refusal) return tell({ kind: 'refused', text: error.message });
    if (error instanceof RateLimit) return tell({ kind: 'limited', text: error.message, until: error.until });
    throw error;
  },
);
