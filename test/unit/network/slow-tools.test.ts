/** A host whose tools are slow while it sets up the overlay network, as after a reboot. Its containers wait for the first report. */

import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { planWith } from './plan.ts';

/** what the tools print on a kernel without any tunnel */
const SCRIPTS: Record<string, string> = { ip: `printf '[{},{}]\\n[]\\n[]\\n'`, bridge: "echo '[]'" };

/** From the call with this number on, each tool needs `ms`. */
const slow = { from: 0, ms: 0 };
let calls = 0;

vi.mock('node:child_process', async (original) => {
  const real = await original<typeof import('node:child_process')>();
  const spawn = (tool: string, _args: string[], { timeout }: { timeout: number }) =>
    calls++ >= slow.from && slow.ms > timeout
      ? real.spawn('sleep', ['60'], { timeout: 1 })
      : real.spawn('sh', ['-c', SCRIPTS[tool] ?? '']);
  return { ...real, spawn };
});

/** Starts the network of a new agent, and returns what it tells the core first. */
async function firstReport(): Promise<unknown> {
  calls = 0;
  vi.resetModules();
  const { openNetwork } = await import('../../../agent/drivers/network/network.ts');
  const runDir = mkdtempSync(join(tmpdir(), 'slow-tools-'));
  const socketPath = join(runDir, 'docker.sock');
  const docker = createServer((_, response) => response.end('[]')).listen(socketPath);
  const { promise, resolve } = Promise.withResolvers<unknown>();
  const listen = { address: '0.0.0.0', port: 7946 };
  const network = openNetwork({
    docker: { url: socketPath, socketPath },
    underlay: { address: () => '192.168.0.1', listen, mtu: () => 1_500, taken: [] },
    changes: { isTouched: () => true, onOthers: () => undefined, close: () => undefined },
    wireGuard: { keys: { secret: '', key: '' }, runDir },
    log: () => undefined,
    report: (up, failure) => resolve({ isUp: up !== null, failure }),
  });
  const looking = setInterval(network.look, 50);
  network.program(planWith([]));
  const report = await promise;
  clearInterval(looking);
  await network.close();
  docker.close();
  rmSync(runDir, { recursive: true });
  return report;
}

const UP = { isUp: true, failure: null };

it.each([15_000, 35_000])(
  'containers wait for the network, from whichever call on tools need %i ms',
  async (ms) => {
    Object.assign(slow, { from: Infinity, ms });
    expect(await firstReport()).toEqual(UP);
    const needed = calls;
    expect(needed).toBeGreaterThan(1);
    for (slow.from = 0; slow.from < needed; slow.from++)
      expect(await firstReport(), `from call ${slow.from}`).toEqual(UP);
  },
);

it('containers start without the network if the tools hang', async () => {
  Object.assign(slow, { from: 0, ms: Infinity });
  expect(await firstReport()).toEqual({ isUp: false, failure: expect.stringContaining('within 40 s') });
});
