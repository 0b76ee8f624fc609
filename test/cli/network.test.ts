import { afterAll, beforeAll, expect, it } from 'vitest';
import type { EncryptionInfo } from '../../protocol/base/contract/encryption.ts';
import { type FakeAgent, SILENCE, startFakeAgent } from './fake-agent.ts';
import { shoal } from './run.ts';

const DONE: EncryptionInfo = {
  ...{ isOn: true, traffic: 'encrypted', obstacle: null, openPairs: 0, pairs: [] },
  hosts: [
    { host: 'h1', wireGuard: 'kernel', traffic: 'encrypted' },
    { host: 'h2', wireGuard: 'wireguard-go', traffic: 'encrypted' },
  ],
};
const OPEN: EncryptionInfo = {
  ...DONE,
  traffic: 'mixed',
  openPairs: 1,
  pairs: [{ hosts: ['h1', 'h2'], isAway: false }],
};

let agent: FakeAgent;
beforeAll(async () => {
  agent = await startFakeAgent();
});
afterAll(() => agent.close());

function encrypt(answers: (EncryptionInfo | typeof SILENCE)[], ...flags: string[]) {
  agent.answers['POST /networks/encryption'] = () => OPEN;
  agent.answers['GET /networks/encryption'] = () => (answers.length > 1 ? answers.shift() : answers[0]);
  return shoal(['network', 'encrypt', 'on', ...flags], { socket: agent.socket });
}

it('waits for the last pair, and names hosts with wireguard-go', async () => {
  const { code, out, err } = await encrypt([OPEN, DONE]);
  expect([code, out]).toEqual([0, expect.stringContaining('all 2 hosts is encrypted')]);
  expect(err).toContain('note: h2 has no WireGuard in the kernel');
});

it('asks a slow agent again, and fails only if it is silent when the time is up', async () => {
  const { code, out } = await encrypt([SILENCE, DONE]);
  expect([code, out]).toEqual([0, expect.stringContaining('all 2 hosts is encrypted')]);
  const late = await encrypt([SILENCE], '--timeout', '0');
  expect([late.out, late.err]).toEqual(['', expect.stringContaining('did not answer GET')]);
});

it.each([[[]], [['--json']]])('ends with 1 and names a pair that has not changed over %j', async (flags) => {
  const { code, out, err } = await encrypt([OPEN], '--timeout', '0', ...flags);
  expect([code, err]).toEqual([1, expect.stringContaining('h1 <-> h2 is not encrypted yet: allow UDP 7949')]);
  expect(out).not.toContain('is encrypted');
});

it('ends with 1 if somebody turns encryption off meanwhile', async () => {
  const { code, err } = await encrypt([{ ...DONE, isOn: false, traffic: 'plain' }]);
  expect([code, err]).toEqual([1, expect.stringContaining('turned off in the meantime')]);
});
