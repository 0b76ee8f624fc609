/**
 * The thread of one order, see `thread.ts`. Any error other than a refusal or rate limit of the CA ends the
 * thread.
 */
import { once } from 'node:events';
import { parentPort, workerData } from 'node:worker_threads';
import { obtainCertificate } from './authority.ts';
import { AcmeRateLimit, AcmeRefusal } from './problem.ts';
import type { FromAcmeWorker } from './thread.ts';

async function tell(message: FromAcmeWorker): Promise<void> {
  parentPort!.postMessage(message);
  await once(parentPort!, 'message');
}

void obtainCertificate(workerData, {
  check: () => tell({ kind: 'check' }),
  onOrdered: (url) => tell({ kind: 'ordered', url }),
  publish: (value) => tell({ kind: 'publish', value }),
  withdraw: (value) => tell({ kind: 'withdraw', value }),
}).then(
  (chain) => tell({ kind: 'issued', chain }),
  (error: unknown) => {
    if (error instanceof AcmeRefusal) return tell({ kind: 'refused', text: error.message });
    if (error instanceof AcmeRateLimit)
      return tell({ kind: 'limited', text: error.message, until: error.until });
    throw error;
  },
);
