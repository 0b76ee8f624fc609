/**
 * Makes a port as silent as that of a machine without power. A closed port refuses connections, which tells
 * other hosts that only the agent is down (rule V10). But the kernel ignores them if a listener's queue is
 * full, and that needs no root.
 */
import { once } from 'node:events';
import { connect } from 'node:net';
import { Worker } from 'node:worker_threads';

const ADDRESS = '127.0.0.1';
/** more connections than a queue of length 1 takes */
const FILLERS = 4;

/** Node accepts connections by itself, so the listener's thread blocks. */
const LISTENER = `
  const { parentPort, workerData } = require('node:worker_threads');
  require('node:net').createServer().listen(workerData, () => {
    parentPort.postMessage('listening');
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
  });
`;

const releases = new Map<number, () => Promise<unknown>>();

/** Throws if the port is in use. */
export async function silencePort(port: number): Promise<void> {
  const listener = new Worker(LISTENER, { eval: true, workerData: { host: ADDRESS, port, backlog: 1 } });
  await once(listener, 'message');
  listener.unref();
  const fillers = Array.from({ length: FILLERS }, () => connect(port, ADDRESS).on('error', () => undefined));
  releases.set(port, () => {
    for (const filler of fillers) filler.destroy();
    return listener.terminate();
  });
}

/** Frees the port if it was silenced. */
export async function releasePort(port: number): Promise<void> {
  await releases.get(port)?.();
  releases.delete(port);
}
