/** The program of the channels under test. */
import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import type { Duplex } from 'node:stream';
import { runAsBulkChild } from '../../agent/between/bulk/child.ts';
import { receivePayload, sendPayload, sendPayloadChunk } from '../../agent/between/bulk/payload.ts';
import type { RpcProxy } from '../../agent/between/bulk/remote.ts';

const methodsOf = (link: Duplex, agent: RpcProxy<{ pieces(): Uint8Array[] }>) => ({
  async send(): Promise<void> {
    async function* pieces(): AsyncIterable<Uint8Array> {
      yield* await agent.pieces();
    }
    await sendPayload(link, pieces());
    link.end();
  },
  async sendCut(): Promise<void> {
    await sendPayloadChunk(link, Buffer.from('the first piece'));
    link.end();
  },
  async receive(): Promise<string> {
    const hash = createHash('sha256');
    for await (const bytes of receivePayload(link)) hash.update(bytes);
    return hash.digest('hex');
  },
  pids: () => [process.pid, spawn('sleep', ['600']).pid ?? 0],
  crash: () =>
    new Promise<void>(() =>
      setImmediate(() => {
        throw new Error('a bug in the child');
      }),
    ),
});
export type TestChild = ReturnType<typeof methodsOf>;

runAsBulkChild(methodsOf);
