/** The main thread's handle of a DNS thread. The thread loads at once, and listens only after `serve`. */
import { Worker } from 'node:worker_threads';
import type { DnsListenResult, DnsWorkerSettings, ToDnsWorker } from './messages.ts';

export interface DnsThread {
  /**
   * Call this first, and once. Resolves when every address is bound or has failed, and rejects when the
   * thread ends before.
   */
  serve(settings: DnsWorkerSettings): Promise<void>;
  tell(message: ToDnsWorker): void;
  end(): Promise<unknown>;
}

export interface DnsThreadEvents {
  /** called after each request to listen, with all its addresses */
  listened(ready: DnsListenResult): void;
  /** called once, with the error of the thread if there was one, and its age */
  ended(cause: string, ageMs: number): void;
}

export function startDnsThread({ listened, ended }: DnsThreadEvents): DnsThread {
  const startMs = performance.now();
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const worker = new Worker(new URL('./worker.ts', import.meta.url));
  let cause = 'no error was given';
  worker.on('message', (ready: DnsListenResult) => {
    listened(ready);
    resolve();
  });
  worker.on('error', (error) => {
    cause = String(error);
  });
  worker.on('exit', () => {
    reject(new Error(`the DNS thread died at startup: ${cause}`));
    ended(cause, performance.now() - startMs);
  });
  return {
    serve(settings) {
      worker.postMessage(settings);
      return promise;
    },
    tell: (message) => worker.postMessage(message),
    async end() {
      // Ending a thread while it loads koffi's native module aborts the whole process.
      await Promise.allSettled([promise]);
      return worker.terminate();
    },
  };
}
