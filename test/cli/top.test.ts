/** `shoal top` without a terminal: prints once, busiest first, and names hosts that did not answer. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { UsageInfo } from '../../protocol/base/contract/api.ts';
import type { UsageHistoryInfo } from '../../protocol/base/contract/history.ts';
import { type FakeAgent, startFakeAgent } from './fake-agent.ts';
import { shoal } from './run.ts';

let agent: FakeAgent;
beforeEach(async () => {
  agent = await startFakeAgent();
});
afterEach(() => agent.close());

const MIB = 1024 * 1024;

const host = (name: string, cpuMille: number | null): UsageInfo['hosts'][number] => ({
  host: name,
  hostId: name,
  state: cpuMille === null ? 'failed' : 'alive',
  cpuMille,
  memoryMille: cpuMille,
  nanoCpus: 2e9,
  memoryBytes: 1024 * MIB,
  tasks: 1,
});

const USAGE: UsageInfo = {
  hosts: [host('alpha', 100), host('beta', 400), host('gamma', null)],
  tasks: [
    { task: 'web.1', service: 'web', host: 'alpha', cpuMille: 50, memoryBytes: 12 * MIB, limitBytes: null },
    { task: 'web.2', service: 'web', host: 'beta', cpuMille: 1500, memoryBytes: MIB, limitBytes: 64 * MIB },
  ],
  silent: [{ host: 'gamma', reason: 'it has failed' }],
};

it('top prints the busiest hosts and tasks first, and ends', async () => {
  agent.answers['GET /usage'] = () => USAGE;
  const { code, out, err } = await shoal(['top'], { socket: agent.socket });
  expect(out.split('\n').slice(0, 10)).toEqual([
    'HOST   STATE   CPU   MEMORY  SIZE              TASKS',
    'beta   alive   40 %  40 %    2 cores, 1.0 GiB  1',
    'alpha  alive   10 %  10 %    2 cores, 1.0 GiB  1',
    'gamma  failed  -     -       2 cores, 1.0 GiB  1',
    '',
    'TASK   HOST   CPU    MEMORY   LIMIT',
    'web.2  beta   150 %  1.0 MiB  64 MiB',
    'web.1  alpha  5 %    12 MiB   -',
    '',
    'no metrics from gamma: it has failed',
  ]);
  expect({ code, err }).toEqual({ code: 0, err: '' });
});

it("top --json prints the agent's whole answer", async () => {
  agent.answers['GET /usage'] = () => USAGE;
  const { out } = await shoal(['top', '--json'], { socket: agent.socket });
  expect(JSON.parse(out).data).toEqual(USAGE);
});

it('top --since prints means and peaks without the gaps, and says what is missing', async () => {
  const usage = {
    cpuMille: [100, null, 300],
    memoryBytes: [MIB, null, 3 * MIB],
    receivedBytesPerSecond: [1024, null, 1024],
    sentBytesPerSecond: [null, null, null],
    restarts: [1, null, 2],
  };
  const past: UsageHistoryInfo = {
    fromMs: 0,
    stepMs: 60_000,
    hosts: [{ host: 'gamma', hostId: 'gamma', seenBy: 'alpha', usage }],
    services: [{ service: 'web', hosts: ['alpha'], usage }],
    silent: USAGE.silent,
    faults: [{ host: 'alpha', reason: 'its disk is full' }],
  };
  agent.answers['GET /history'] = () => past;
  const { out } = await shoal(['top', '--since', '1h'], { socket: agent.socket });
  expect(out.split('\n').slice(3, 8)).toEqual([
    'SERVICE  CPU   PEAK  MEMORY   PEAK     NET IN     NET OUT  RESTARTS  MEASURED',
    'web      20 %  30 %  2.0 MiB  3.0 MiB  1.0 KiB/s  -        3         2/3',
    '',
    "no metrics from gamma: it has failed; the figures for services do not include its tasks, and the host's own figures are those that alpha recorded",
    'alpha: its disk is full',
  ]);
  const json = await shoal(['top', '--since', '1h', '--json'], { socket: agent.socket });
  expect(JSON.parse(json.out).data).toEqual(past);
});
