/** A host that was removed while its agent was down (rule T2), with real agents. */
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { processContainers } from '../../cli/demo/processes.ts';
import {
  createHost,
  deploy,
  endAgent,
  endAll,
  inviteOf,
  on,
  startAgent,
  until,
  untilUsable,
} from './hosts.ts';

afterAll(endAll);

it('a removed host stops its tasks and leaves when its agent returns, and can join again by a new invite', async () => {
  const [first, away] = [await createHost('first'), await createHost('away')];
  await startAgent(first);
  const before = await startAgent(away);
  await on(first, 'init');
  const invite = await inviteOf(first);
  expect(await on(away, 'join', invite)).toMatchObject({ code: 0 });
  await untilUsable(first, away);
  expect(await deploy(first, 'sleeper', 'global', 'sleep 600')).toMatchObject({ code: 0 });
  const runs = (): number => processContainers(join(away.dir, 'data')).length;
  expect(runs()).toBeGreaterThan(0);
  await endAgent(before, 'SIGKILL');
  await until('it may be removed', async () => (await on(first, 'host', 'remove', 'away')).code === 0);

  await startAgent(away);
  await until('it has left', async () => (await on(away, 'hosts')).err.includes('was removed from the mesh'));
  expect(runs()).toBe(0);
  await until('its invite is refused', async () =>
    (await on(away, 'join', invite)).err.includes('its invite was revoked'),
  );
  expect(await on(away, 'join', await inviteOf(first))).toMatchObject({ code: 0 });
  const found = JSON.parse((await on(first, 'hosts', '--json')).out).data;
  expect(found.map(({ name }: { name: string }) => name).toSorted()).toEqual(['away', 'first']);
});

it('an invite that is kept admits the next worker', async () => {
  const [boss, dead, next] = [await createHost('boss'), await createHost('dead'), await createHost('next')];
  const [, agent] = await Promise.all([startAgent(boss), startAgent(dead), startAgent(next)]);
  await on(boss, 'init');
  const invite = (await on(boss, 'invite', '--role', 'worker', '--uses', '2')).out.trim();
  expect(await on(dead, 'join', invite)).toMatchObject({ code: 0 });
  await endAgent(agent, 'SIGKILL');
  await until('it is removed', async () =>
    (await on(boss, 'host', 'rm', 'dead', '--keep-invite')).err.includes('still admits anyone'),
  );
  expect(await on(next, 'join', invite)).toMatchObject({ code: 0 });
});
