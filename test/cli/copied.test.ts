/** A host whose disk was copied to another machine (rule V6), with real agents. */
import { cpSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { createHost, endAgent, endAll, inviteOf, on, startAgent, until } from './hosts.ts';

afterAll(endAll);

it('the copy of a host leaves, keeps its old identity in a file, and can join as a new host', async () => {
  const [first, original, copy] = [
    await createHost('first'),
    await createHost('original'),
    await createHost('copy'),
  ];
  await startAgent(first);
  const before = await startAgent(original);
  await on(first, 'init');
  const invite = await inviteOf(first, 2);
  expect(await on(original, 'join', invite)).toMatchObject({ code: 0 });
  await endAgent(before, 'SIGTERM');
  cpSync(join(original.dir, 'data'), join(copy.dir, 'data'), { recursive: true });
  await startAgent(original);
  const stateOf = async (name: string): Promise<string> =>
    JSON.parse((await on(first, 'hosts', '--json')).out).data.find(
      (host: { name: string }) => host.name === name,
    )?.state;
  await until('the original is back', async () => (await stateOf('original')) === 'alive');

  await startAgent(copy);
  await until('the copy has left', async () =>
    (await on(copy, 'hosts')).err.includes('has the same key as this one'),
  );
  await until('its old identity is in a file', async () =>
    readdirSync(join(copy.dir, 'data')).some((name) => name.startsWith('identity.json.left-')),
  );
  expect(await on(original, 'hosts')).toMatchObject({ code: 0 });
  expect(await on(copy, 'join', invite)).toMatchObject({ code: 0 });
  await until(
    'three hosts',
    async () => JSON.parse((await on(first, 'hosts', '--json')).out).data.length === 3,
  );
});
