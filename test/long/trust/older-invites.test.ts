/** Invites between today's agents and those of release 0.2, on loopback. Each test goes on where the last has ended. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createHost, endAll, type Host, inviteOf, on, startAgent, until } from '../../cli/hosts.ts';
import { prepareRelease, shoalOf } from '../upgrade/released.ts';

const ready = await prepareRelease();

async function started(name: string): Promise<Host> {
  const host = { ...(await createHost(name)), ...(name.startsWith('old') && { launcher: shoalOf() }) };
  await startAgent(host, ['--socket', host.socket, '--engine', 'none']);
  return host;
}

const sees = (host: Host, { name }: Host): Promise<void> =>
  until(`${host.name} sees ${name}`, async () =>
    (await on(host, 'host', 'inspect', name)).out.includes('state: alive'),
  );

describe.skipIf(!ready.ok)('a mesh that release 0.2 has made', () => {
  let [older, today, late]: Host[] = [];
  let first: string;
  beforeAll(async () => {
    [older, today, late] = await Promise.all(['old1', 'today', 'old2'].map(started));
    expect(await on(older!, 'init')).toMatchObject({ code: 0 });
  });
  afterAll(endAll);

  it("admits today's host by its own invite, which that host then lists and can remove", async () => {
    first = await inviteOf(older!);
    expect(await on(today!, 'join', first)).toMatchObject({ code: 0 });
    await sees(older!, today!);
    expect((await on(today!, 'invite', 'ls')).out).toMatch(/operator +old1 +in .* 1 +today/);
    expect(await on(today!, 'invite', 'rm', first)).toMatchObject({
      code: 0,
      err: expect.stringMatching(/older hosts admit by any invite.*old1/),
    });
  });

  it("admits a host of 0.2 by today's invite, and counts that use", async () => {
    const { out, err } = await on(today!, 'invite', '--uses', '1');
    expect(err).toMatch(/older hosts admit by any invite.*old1/);
    expect(await on(late!, 'join', out.trim())).toMatchObject({ code: 0 });
    for (const host of [older!, today!]) await sees(host, late!);
    expect((await on(today!, 'invite', 'ls')).out).toMatch(/operator +today +in .* 1 of 1 +old2/);
  });
});
