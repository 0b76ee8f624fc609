/**
 * Runs one order in its own thread. The ACME library takes over 10 MB, which are freed when the thread ends.
 */
import { on } from 'node:events';
import { Worker } from 'node:worker_threads';
import type { AcmeHooks, AcmeOrderRequest } from './authority.ts';
import { AcmeRateLimit, AcmeRefusal } from './problem.ts';

/**
 * The thread waits for an answer to each of the first four kinds. Any other kind is the thread's last
 * message.
 */
export type FromAcmeWorker =
  | { kind: 'check' }
  | { kind: 'ordered'; url: string }
  | { kind: 'publish'; value: string }
  | { kind: 'withdraw'; value: string }
  | { kind: 'issued'; chain: string }
  | { kind: 'refused'; text: string }
  | { kind: 'limited'; text: string; until: number };

/**
 * Returns the chain of the new certificate. Throws an `AcmeRefusal`, an `AcmeRateLimit`, an error of `steps`,
 * or the error that interrupted the attempt.
 */
export async function obtainCertificateInThread(
  request: AcmeOrderRequest,
  steps: AcmeHooks,
  signal: AbortSignal,
): Promise<string> {
  const worker = new Worker(new URL('./worker.ts', import.meta.url), { workerData: request, name: 'acme' });
  try {
    for await (const [said] of on(worker, 'message', { signal, close: ['exit'] })) {
      const message: FromAcmeWorker = said;
      if (message.kind === 'issued') return message.chain;
      if (message.kind === 'refused') throw new AcmeRefusal(message.text);
      if (message.kind === 'limited') throw new AcmeRateLimit(message.text, message.until);
      if (message.kind === 'check') await steps.check();
      else
        await (message.kind === 'ordered'
          ? steps.onOrdered(message.url)
          : steps[message.kind](message.value));
      worker.postMessage('go on');
    }
    throw new Error('the thread that orders certificates has exited');
  } finally {
    await worker.on('error', () => undefined).terminate();
  }
}
