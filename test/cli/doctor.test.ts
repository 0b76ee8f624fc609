/** `shoal doctor`: a summary of what works, and a line for each fault. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { NetworkCheckInfo } from '../../protocol/base/contract/api.ts';
import { type FakeAgent, freshness, startFakeAgent } from './fake-agent.ts';
import { shoal } from './run.ts';

const OK: NetworkCheckInfo = {
  range: '10.208.0.0/12',
  hosts: ['h1', 'h2'].map((host, at) => ({
    host,
    hostId: host,
    state: 'alive',
    path: 'vxlan',
    addresses: `10.208.${at + 1}.0/24`,
    faults: [],
  })),
  pairs: [
    { from: 'h1', to: 'h2', underlayMs: 0.4, overlayMs: 0.6, fault: null },
    { from: 'h2', to: 'h1', underlayMs: 0.3, overlayMs: 0.5, fault: null },
  ],
  advice: [],
};

let agent: FakeAgent;
beforeAll(async () => {
  agent = await startFakeAgent();
});
afterAll(() => agent.close());

it('doctor prints ok for hosts without a fault, and counts the ways between them', async () => {
  agent.answers['GET /network'] = () => OK;
  const { code, out } = await shoal(['doctor', '--network'], { socket: agent.socket });
  expect(code).toBe(0);
  expect(out).toMatch(/h1 +alive +vxlan +10\.208\.1\.0\/24 +ok/);
  expect(out).toContain('between hosts: 2 of 2 paths ok, 0.4 ms at most');
  expect(out).toContain('between containers (10.208.0.0/12): 2 paths, 0.6 ms at most');
});

it('doctor lists hosts that did not answer as not checked', async () => {
  const [first] = OK.hosts;
  agent.answers['GET /network'] = () => ({ ...OK, hosts: [first], pairs: [] });
  const { out } = await shoal(['doctor'], { socket: agent.socket });
  expect(out).toMatch(/gamma +failed +- +- +no answer, not checked/);
  expect(out).toContain('between hosts: nothing to check, since no other host answers');
});

it('doctor prints advice without failing', async () => {
  agent.answers['GET /network'] = () => ({ ...OK, advice: ['it has no --seed NAME'] });
  const { code, out } = await shoal(['doctor'], { socket: agent.socket });
  expect(code).toBe(0);
  expect(out).toContain('advice: it has no --seed NAME');
});

it('doctor names hosts that do not reach each other, and fails', async () => {
  const [first, second] = OK.pairs;
  const pairs = [{ ...first!, overlayMs: null, fault: 'containers of h2 are not reached' }, second!];
  agent.answers['GET /network'] = () => ({ ...OK, pairs });
  const { code, out } = await shoal(['doctor'], { socket: agent.socket });
  expect(code).toBe(1);
  expect(out).toContain('h1 -> h2: containers of h2 are not reached');
});

it('doctor prints a line for each fault of a host, and fails', async () => {
  const [first, second] = OK.hosts;
  const faults = ["this host's firewall drops something", 'its kernel forwards no packets'];
  agent.answers['GET /network'] = () => ({ ...OK, hosts: [first, { ...second, faults }] });
  const { code, out } = await shoal(['doctor'], { socket: agent.socket });
  expect(code).toBe(1);
  expect(out).toMatch(/h2 .* 2 faults/);
  for (const fault of faults) expect(out.split('\n')).toContain(`h2: ${fault}`);
});

it('doctor does not repeat a fault that the answering host warns of too', async () => {
  const fault = 'its firewall drops something';
  const [first, second] = OK.hosts;
  agent.answers['GET /network'] = () => ({ ...OK, hosts: [{ ...first, faults: [fault] }, second] });
  agent.freshness = freshness({ warnings: [fault, 'its disk is full'] });
  const { out, err } = await shoal(['doctor'], { socket: agent.socket });
  expect(out).toContain(`h1: ${fault}`);
  expect(err).toBe('warning: its disk is full\n');
});
