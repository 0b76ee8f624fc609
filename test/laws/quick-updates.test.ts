/** A rollback takes the requests at once, and a wait is never silent. */

import { PassThrough } from 'node:stream';
import * as fc from 'fast-check';
import { afterEach, expect, it, vi } from 'vitest';
import { streamCopy } from '../../cli/actions/copy/there.ts';
import { createProgress, showTransfer } from '../../cli/base/output/progress.ts';
import { watchSilence } from '../../cli/base/output/silence.ts';
import { createContext } from '../../cli/connection/context.ts';
import { servingClaim } from '../../protocol/auction/slots/slots.ts';
import { slotOf } from '../../protocol/base/slot.ts';
import { commandOk, runFor, stateOf } from '../../sim/mesh/mesh.ts';
import { startFakeAgent } from '../cli/fake-agent.ts';
import { imagesOf, infoOf, release, releaseMesh, service } from '../unit/mesh/releases.ts';
import { draw, SEEDS } from './projects.ts';

afterEach(() => void vi.useRealTimers());

it.each(SEEDS)('a rollback takes the requests before its monitoring ends, with seed %i', async (seed) => {
  const mesh = releaseMesh(await draw(fc.integer({ min: 1, max: 3 }), seed), { seed });
  const good = 'app:slow-2';
  for (const image of [good, 'app:bad']) {
    release(mesh, mesh.hosts[0]!, [service(image)]);
    runFor(mesh, 40_000);
  }
  commandOk(mesh, mesh.hosts[0]!, { command: 'rollback', service: 'app' });
  runFor(mesh, 7_000);
  const slot = slotOf(infoOf(mesh, 'app')!.id, '1');
  for (const host of mesh.hosts) expect(servingClaim(stateOf(host), slot)?.body.image).toBe(good);
  expect(imagesOf(mesh, 'app')).toEqual(['app:bad', good]);
});

function terminal() {
  vi.useFakeTimers();
  const written: string[] = [];
  const stderr = { isTTY: true, once: () => {}, write: (text: unknown) => written.push(String(text)) > 0 };
  return { written, io: { stderr, stdout: stderr, env: {}, cwd: '/' } };
}

it.each(SEEDS)('progress is never silent for ten seconds until it is cleared, with seed %i', async (seed) => {
  const { io, written } = terminal();
  const progress = createProgress(io);
  for (const lines of await fc.sample(fc.subarray(['a', 'b']), { seed, numRuns: 30 })) {
    progress.show(lines);
    written.length = 0;
    vi.advanceTimersByTime(9_000);
    expect(written.at(-1)).toContain('still working');
  }
  progress.clear();
  expect(vi.getTimerCount()).toBe(0);
});

it('a transfer shows its bytes and its rate', async () => {
  const { io, written } = terminal();
  await showTransfer(io, 'db', async (count) => {
    count(4_096);
    vi.advanceTimersByTime(2_000);
  });
  expect(written).toContain('db: copied 4.0 KiB, 2.0 KiB/s\n');
  expect(vi.getTimerCount()).toBe(0);
});

it('slow work gets a clock, which gives way to other output and spares a prompt', () => {
  const { io, written } = terminal();
  const done = watchSilence(io)!();
  vi.advanceTimersByTime(9_000);
  expect(written.at(-1)).toContain('still working (9 s)');
  io.stdout.write('Continue? ');
  vi.advanceTimersByTime(20_000);
  done();
  expect(written.slice(-2)).toEqual(['\r\x1b[2K', 'Continue? ']);
  expect(vi.getTimerCount()).toBe(0);
});

it('a command is busy while the agent works on its request', async () => {
  const { io } = terminal();
  vi.useRealTimers();
  const steps: string[] = [];
  const agent = await startFakeAgent({ 'GET /ping': () => steps.push('asked') });
  const onBusy = () => {
    steps.push('busy');
    return () => steps.push('done');
  };
  await createContext({ ...io, onBusy }, { socket: agent.socket })
    .call('GET /ping', {})
    .finally(agent.close);
  expect(steps).toEqual(['busy', 'asked', 'done']);
});

it.each([false, true])('a copy shows its progress unless its caller does (%s)', async (hasOwnProgress) => {
  const { io, written } = terminal();
  const connection = new PassThrough();
  const copied = streamCopy({ io } as never, connection, 'app', { hasOwnProgress });
  vi.advanceTimersByTime(2_000);
  expect(written).toHaveLength(hasOwnProgress ? 0 : 1);
  connection.end();
  await expect(copied).rejects.toThrow();
});
