/**
 * Flags that every command takes stay out of the requests to the agent; `join -` and the clocks in `hosts`.
 */
import { Readable } from 'node:stream';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { type FakeAgent, host, startFakeAgent } from './fake-agent.ts';
import { shoal } from './run.ts';

let agent: FakeAgent;
beforeEach(async () => {
  agent = await startFakeAgent();
});
afterEach(() => agent.close());

it.each([
  ['leave --keep', { keep: true }],
  ['volume backup db --host beta', { volume: 'db', action: 'read', host: 'beta' }],
])('%s sends only its own options', async (line, body) => {
  await shoal([...line.split(' '), '--json', '--socket', agent.socket]);
  expect(agent.asked.at(-1)?.body).toEqual(body);
});

it('join - reads the invite from standard input, and refuses an empty one', async () => {
  const join = (input: string) =>
    shoal(['join', '-'], { socket: agent.socket, stdin: Readable.from([input]) });
  await join('shoal1:abc\n');
  expect(agent.asked.at(-1)?.body).toEqual({ invite: 'shoal1:abc' });
  expect(await join('')).toMatchObject({ code: 2, err: expect.stringContaining('there is no invite') });
});

it.each([
  ['another host', [800, -300_000], { gamma: 'clock 5 min behind' }],
  ['the host that you are connected to', [-40_000, -40_200], { alpha: 'clock 40 s ahead' }],
  ['no host', [900, null], {}],
])('hosts shows the wrong clock of %s', async (_, [beta = null, gamma = null], wrong) => {
  agent.answers['GET /hosts'] = () => [
    host({ name: 'alpha', self: true, clockOffsetMs: null }),
    host({ name: 'beta', self: false, clockOffsetMs: beta }),
    host({ name: 'gamma', self: false, clockOffsetMs: gamma }),
  ];
  const { out } = await shoal(['hosts'], { socket: agent.socket });
  const shown = [...out.matchAll(/^(\w+).*alive, (clock .* (?:ahead|behind))/gm)];
  expect(Object.fromEntries(shown.map(([, name, clock]) => [name, clock]))).toEqual(wrong);
});
