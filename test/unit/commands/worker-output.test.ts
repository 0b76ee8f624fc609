/** A worker gets no output of another host's tasks, and learns why (rule A15). */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it, vi } from 'vitest';
import { remoteLogs } from '../../../agent/between/calls/logs.ts';
import { beginCall, receiveMessage } from '../../../agent/between/calls/opening.ts';
import type { CallStream } from '../../../agent/drivers/mesh/mesh.ts';
import { serveCall } from '../../../agent/serve/api/calls.ts';
import { shoal } from '../../cli/run.ts';
import { openCall } from '../procedures/fakes/calls.ts';
import { endMesh, startMesh } from './mesh.ts';

afterAll(endMesh);

it('gives the log and the last line of a starting task only to an operator host', async () => {
  const { bed, dir, socket } = await startMesh();
  const { life, member } = bed.machines.get('h1')!;
  let container = '';
  bed.onStart = (_, started) => {
    started.seen.health = 'starting';
    container = started.seen.name;
  };
  const web = {
    image: 'app',
    labels: { output: 'warming up' },
    healthcheck: { test: 'false', start_period: '1h' },
  };
  writeFileSync(join(dir, 'compose.yml'), JSON.stringify({ name: 'shop', services: { web } }));
  expect(await shoal(['deploy', '-d', '--timeout', '1h'], { socket, cwd: dir })).toMatchObject({ code: 0 });

  function callAs(role: 'operator' | 'worker'): CallStream {
    const [own, other] = openCall(life, life).streams;
    void serveCall(
      { ...member, member: () => member, isOperator: () => role === 'operator' } as never,
      role,
      other,
    );
    return own;
  }
  async function activity(stream: CallStream): Promise<string> {
    await beginCall(stream, 'activity', {}, { name: 'h1', version: '' });
    return JSON.stringify(await receiveMessage(stream));
  }
  const logs = (stream: CallStream) =>
    Array.fromAsync(remoteLogs(stream, { container, follow: false, tail: 5, sinceMs: undefined }));

  await vi.waitFor(async () => expect(await activity(callAs('operator'))).toContain('warming up'), 60_000);
  expect(await activity(callAs('worker'))).toMatch(/^(?!.*warming up).*"slot"/);
  expect(await logs(callAs('operator'))).toMatchObject([{ line: 'warming up' }]);
  await expect(logs(callAs('worker'))).rejects.toThrow('a worker cannot read the logs of other hosts');
}, 200_000);
