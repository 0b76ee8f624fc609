/** A live host is removed with --force (rules T2, S2), with real agents. */
import { existsSync } from 'node:fs';
import { Readable } from 'node:stream';
import { afterAll, expect, it } from 'vitest';
import { createHost, deploy, endAll, inviteOf, on, startAgent, twoHosts, until } from './hosts.ts';
import { shoal } from './run.ts';

afterAll(endAll);

it('a removed host loses its exec and its invite, and its secret is named until it has a new value', async () => {
  const [first, second] = await twoHosts();
  const third = await createHost('third');
  const setSecret = (value: string) =>
    shoal(['secret', 'set', 'db', '-'], { socket: first.socket, stdin: Readable.from([Buffer.from(value)]) });
  await Promise.all([setSecret('one'), deploy(second, 'sleeper', 'global', 'sleep 600'), startAgent(third)]);
  const invite = await inviteOf(second);
  const [task] = JSON.parse((await on(second, 'ps', '--json')).out).data.filter(
    ({ host }: { host: string }) => host === 'first',
  );
  const opened = `${first.dir}/opened`;
  const exec = on(second, 'exec', task.name, 'sh', '-c', `touch ${opened}; sleep 600`);
  await until('the exec is open', async () => existsSync(opened));

  expect(await on(first, 'host', 'remove', '--force', 'second')).toMatchObject({ code: 0 });
  expect((await exec).code).not.toBe(0);
  await until('it has left', async () =>
    (await on(second, 'hosts')).err.includes('was removed from the mesh'),
  );
  expect(await on(third, 'join', invite)).toMatchObject({
    code: 1,
    err: expect.stringContaining('was removed'),
  });

  const exposed = async () => JSON.parse((await on(first, 'secret', 'ls', '--json')).out).data[0].exposedTo;
  expect(await exposed()).toEqual(['second']);
  expect((await on(first, 'doctor')).out).toContain('the removed host second could read the secret db');
  expect((await setSecret('one')).err).toContain('choose a new one');
  await setSecret('two');
  expect(await exposed()).toBeUndefined();
});
