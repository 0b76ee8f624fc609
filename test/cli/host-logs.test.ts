/** `shoal host logs` with two real agents. rights.test.ts and users.test.ts check who is refused. */
import type { ChildProcess } from 'node:child_process';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createClient } from '../../cli/connection/client/client.ts';
import { createHost, endAgent, endAll, type Host, inviteOf, on, startAgent, until } from './hosts.ts';

let first: Host;
let second: Host;
let secondAgent: ChildProcess;
const logs = (...words: string[]) => on(first, 'host', 'logs', ...words);

beforeAll(async () => {
  [first, second] = [await createHost('first'), await createHost('second')];
  await startAgent(first);
  secondAgent = await startAgent(second);
});

afterAll(endAll);

it('shows the log of an agent that is in no mesh', async () => {
  expect((await logs()).out).toContain('agent@first | agent is up');
});

it('shows the log of another host, with the flags of `logs`', async () => {
  await on(first, 'init');
  await on(second, 'join', await inviteOf(first));
  await until('the second host answers', async () => (await logs('second')).code === 0);
  const found = await logs('second', '--grep', 'agent is up', '-t', '--no-prefix');
  expect(found.out).toMatch(/^\S+Z agent is up.*second.*\n$/);
  const last = await logs('second', '-n', '1', '--json');
  expect(JSON.parse(last.out)).toMatchObject({ task: 'agent', host: 'second' });
  expect(await logs('second', '--until', '1h')).toMatchObject({ code: 0, out: '' });
});

it.each([
  [['third'], 'no such host'],
  [['--proxy'], 'has no proxy'],
  [['second', '--proxy'], 'second: this host has no proxy'],
])('refuses %j', async (words, reason) => {
  expect(await logs(...words)).toMatchObject({ code: 1, err: expect.stringContaining(reason) });
});

it('follows an agent until it stops, and then points to the journal', async () => {
  const seen: string[] = [];
  const follow = async (): Promise<void> => {
    const query = { host: 'second', follow: true };
    for await (const { line } of createClient(first.socket).hostLogs({ query })) seen.push(line);
  };
  const outcome = follow().catch(String);
  await until('old lines arrive', async () => seen.length > 0);
  await endAgent(secondAgent, 'SIGTERM');
  expect(await outcome).toContain('the log of second was interrupted');
  expect(seen).toContainEqual(expect.stringContaining('the agent is shutting down'));
  expect((await logs('second')).err).toContain('journalctl -u shoal');
});
