/** Connections that share one run of ssh, with a child process in place of the host. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, it, onTestFinished } from 'vitest';
import { duplexOf } from '../../cli/connection/ssh/duplex.ts';
import { multiplexed } from '../../cli/connection/ssh/multiplex.ts';

const HOST = `
import { PassThrough } from 'node:stream';
import { serveStreams } from '${new URL('../../cli/connection/ssh/multiplex.ts', import.meta.url).href}';
await serveStreams(async () => new PassThrough());`;

it('a long connection outlives thousands of short ones that are reset', async () => {
  const child = spawn(process.execPath, ['--input-type=module', '-e', HOST]);
  onTestFinished(() => void child.kill());
  const open = multiplexed(async () => duplexOf(child.stdout, child.stdin), 60);
  const long = await open();
  const lost = new Promise((resolve) => long.once('close', () => resolve('lost')));
  const shortOnes = async (): Promise<unknown> => {
    for (let round = 0; round < 60; round++)
      for (const short of await Promise.all(Array.from({ length: 50 }, () => open()))) short.destroy();
    long.write('still there');
    return String(await once(long, 'data'));
  };
  expect(await Promise.race([lost, shortOnes()])).toBe('still there');
});
