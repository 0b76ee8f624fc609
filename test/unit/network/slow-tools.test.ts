/**
 * A host whose tools are slow while it sets up the overlay network, as after a reboot. Its containers wait
 * for the first report.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { ACCEPT_RULE_COMMENT, syncAcceptRules } from '../../../agent/base/system/accept-rules.ts';
import { ToolTimedOut } from '../../../agent/base/system/tools.ts';
import { ensureLinkLocalDns } from '../../../agent/drivers/dns/link-local.ts';
import { openOverlayNetwork } from '../../../agent/drivers/network/open.ts';
import { readAgentSettings } from '../../../agent/startup/settings.ts';
import { planWith } from './plan.ts';

/** what the tools print on a kernel without any tunnel */
const SCRIPTS: Record<string, string> = {
  ip: `case "$*" in *-batch*) printf '[{},{}]\\n[]\\n[]\\n' ;; *) echo '[]' ;; esac`,
  bridge: "echo '[]'",
};

/** From the call with this number on, each tool needs `ms`. */
const slow = { from: 0, ms: 0 };
let calls = 0;

vi.mock('node:child_process', async (original) => {
  const real = await original<typeof import('node:child_process')>();
  const spawn = (tool: string, args: string[], { timeout }: { timeout: number }) =>
    calls++ >= slow.from && slow.ms > timeout
      ? real.spawn('sleep', ['60'], { timeout: 1 })
      : real.spawn('sh', ['-c', SCRIPTS[tool] ?? '', tool, ...args]);
  return { ...real, spawn };
});

// The kernel settings of this machine stay as they are.
vi.mock('node:fs/promises', async (original) => ({
  ...(await original<typeof import('node:fs/promises')>()),
  writeFile: async () => undefined,
}));

/**
 * Takes the steps of a starting agent. Returns why its first containers would lack DNS or the overlay
 * network.
 */
async function faultsAtStart(): Promise<string[]> {
  calls = 0;
  const runDir = mkdtempSync(join(tmpdir(), 'slow-tools-'));
  const socketPath = join(runDir, 'docker.sock');
  const docker = createServer((_, response) => response.end('[]')).listen(socketPath);
  const firstReport = Promise.withResolvers<string | null>();
  const flags = ['--engine', `unix://${socketPath}`, '--advertise', '192.168.0.1', '--run-dir', runDir];
  const dnsFault = await ensureLinkLocalDns();
  const flat = await openOverlayNetwork({
    settings: readAgentSettings(flags, {})!,
    sealingSeed: new Uint8Array(32),
    changes: { isTouched: () => true, onOthers: () => undefined, close: () => undefined },
    log: () => undefined,
    hadOne: false,
    report: (_up, failure) => firstReport.resolve(failure),
    name: `shoal-test-${process.pid}`,
  });
  const { network, config } = flat!;
  network.program(planWith([]));
  const networkFault = config ? await firstReport.promise : network.status().trouble;
  await network.close();
  docker.close();
  rmSync(runDir, { recursive: true });
  return [dnsFault, networkFault].filter((fault) => fault !== null);
}

/** Returns the faults of one start for each call, from which on the tools need `ms`. */
async function faultsFromEachCall(ms: number): Promise<string[][]> {
  slow.ms = ms;
  slow.from = Infinity;
  expect(await faultsAtStart()).toEqual([]);
  const needed = calls;
  expect(needed).toBeGreaterThan(1);
  const faults: string[][] = [];
  for (slow.from = 0; slow.from < needed; slow.from++) faults.push(await faultsAtStart());
  return faults;
}

it('containers get DNS and the network, from whichever call on the tools are slow', async () => {
  const faults = await faultsFromEachCall(35_000);
  expect(faults.flat()).toEqual([]);
});

it('containers stop waiting, from whichever call on the tools hang', async () => {
  const faults = await faultsFromEachCall(Infinity);
  expect(faults[0]).not.toEqual([]);
  for (const fault of faults.flat()) expect(fault).toContain('within 40 s');
});

it('a firewall that does not answer is not taken for one that needs no openings', async () => {
  slow.from = 0;
  slow.ms = Infinity;
  await expect(syncAcceptRules(ACCEPT_RULE_COMMENT, [])).rejects.toThrow(ToolTimedOut);
});
