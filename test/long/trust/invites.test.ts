/** Real agents on loopback judge invites by their own rows and clock (rule T10). */
import type { ChildProcess } from 'node:child_process';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { request } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createVerifier, sha256 } from '../../../agent/base/keys/node-crypto.ts';
import type { EventInfo } from '../../../protocol/base/contract/api.ts';
import type { HostInfo } from '../../../protocol/base/contract/hosts.ts';
import type { InviteInfo } from '../../../protocol/base/contract/invites.ts';
import { decodeAndVerifyInvite, formatInvite } from '../../../protocol/rows/trust/invite.ts';
import { createHost, endAgent, endAll, type Host, on, startAgent, until } from '../../cli/hosts.ts';
import { run } from '../../hosts/run.ts';

const clockOff = (ms: number) => ({
  NODE_OPTIONS: `--import=data:text/javascript,const%20now=Date.now;Date.now=()=>now()+${ms}`,
});
/** By this clock all invites have expired. */
const LATER = clockOff(2 * 86_400_000);
const agents = new Map<Host, ChildProcess>();
let one: Host;
let two: Host;
let three: Host;
let four: Host;

const start = async (host: Host, env = {}, flags: string[] = []): Promise<void> =>
  void agents.set(host, await startAgent(host, ['--socket', host.socket, '--engine', 'none', ...flags], env));
const stop = (host: Host): Promise<void> => endAgent(agents.get(host)!, 'SIGTERM');
const data = async <T>(host: Host, ...args: string[]): Promise<T> =>
  JSON.parse((await on(host, ...args, '--json')).out).data;
const invite = async (host: Host, ...args: string[]): Promise<string> =>
  (await on(host, 'invite', ...args)).out.trim();
const invites = (host: Host): Promise<InviteInfo[]> => data(host, 'invite', 'ls');
const sees = (host: Host, other: Host): Promise<void> =>
  until(`${host.name} sees ${other.name}`, async () =>
    (await data<HostInfo[]>(host, 'hosts')).some(
      ({ name, state }) => name === other.name && state === 'alive',
    ),
  );

function opened(text: string) {
  const parsed = decodeAndVerifyInvite(text, { verify: createVerifier(), hash: sha256 }, Date.now());
  if (!parsed.ok) throw new Error(parsed.why);
  return parsed;
}

/** The same invite, with the address of one member only. */
const through = (text: string, { port }: Host): string =>
  formatInvite({ ...opened(text).invite, addresses: [`127.0.0.1:${port}`] }, sha256);

/** `unit/mesh/membership/invites.test.ts` checks the reasons. */
async function refused(host: Host, text: string): Promise<void> {
  expect(await on(host, 'join', text)).toMatchObject({ code: 1 });
  expect(readdirSync(join(host.dir, 'data'))).not.toContain('identity.json');
}

const docker = (host: Host, path: string): Promise<{ JoinTokens: { Worker: string } }> =>
  new Promise((resolve, reject) =>
    request({ socketPath: host.socket, path }, (answer) => resolve(json(answer) as never))
      .on('error', reject)
      .end(),
  );

beforeAll(async () => {
  [one, two, three, four] = (await Promise.all(['one', 'two', 'three', 'four'].map(createHost))) as [
    Host,
    Host,
    Host,
    Host,
  ];
  await Promise.all([one, two, three].map((host) => start(host)).concat(start(four, clockOff(-240_000))));
  expect(await on(one, 'init')).toMatchObject({ code: 0 });
});
afterAll(endAll);

it('an invite ends by the clock of the member, also if that is the only one', async () => {
  const text = await invite(one, '--expires', '1s');
  await sleep(1_500);
  await refused(four, text);
  await stop(four);
  await start(four);
});

it('one use admits one host, and no file has the key of the invite', async () => {
  const text = await invite(one, '--uses', '1');
  expect(await on(two, 'join', text)).toMatchObject({ code: 0 });
  for (const member of [one, two]) await refused(three, through(text, member));
  expect(await invites(two)).toMatchObject([{ by: 'one', role: 'operator', uses: 1, hosts: ['two'] }]);
  const seed = Buffer.from(opened(text).invite.seed);
  for (const { dir } of [one, two])
    for (const file of readdirSync(join(dir, 'data'), { recursive: true, withFileTypes: true }))
      if (file.isFile())
        for (const form of [seed, seed.toString('base64url'), text])
          expect(readFileSync(join(file.parentPath, file.name)).includes(form), file.name).toBe(false);
});

it('`invite rm` ends an invite by its id or its text, and leaves an event', async () => {
  const [byId, byText] = [await invite(one, '--role', 'worker'), await invite(one)];
  const { id } = (await invites(one)).find(({ role }) => role === 'worker')!;
  await until('two has it', async () => (await invites(two)).length === 3);
  expect((await data<{ removed: string[] }>(two, 'invite', 'rm', id, byText)).removed).toEqual([
    id,
    expect.any(String),
  ]);
  await until('one has heard', async () => (await invites(one)).length === 1);
  for (const text of [byId, byText]) await refused(three, text);
  const { out } = await on(one, 'events', '--since', '1h', '--json');
  const events = out
    .trim()
    .split('\n')
    .map((line): EventInfo => JSON.parse(line));
  expect(events.filter(({ detail }) => detail === id)).toMatchObject([
    { kind: 'invite.made', by: 'one' },
    { kind: 'invite.removed', by: 'two' },
  ]);
  const unknown = await on(one, 'invite', 'rm', 'nonesuch', '--json');
  expect(JSON.parse(unknown.out).error.code).toBe('NOT_FOUND');
  expect((await on(one, 'invite', 'lss')).out).toBe('');
});

it("Docker's clients get the same token until it is removed", async () => {
  const token = async (): Promise<string> => (await docker(one, '/swarm')).JoinTokens.Worker;
  const first = await token();
  expect(new Set(await Promise.all([token(), token(), token()]))).toEqual(new Set([first]));
  expect((await invites(one)).filter(({ isToken }) => isToken)).toHaveLength(2);
  expect(await on(one, 'invite', 'rm', first)).toMatchObject({ code: 0 });
  const second = await token();
  expect(second).not.toBe(first);
  expect(await on(three, 'join', second)).toMatchObject({ code: 0 });
  expect(await on(three, 'leave')).toMatchObject({ code: 0 });
});

it('`docker swarm join-token --rotate` ends all invites of the role', async () => {
  const old = await invite(one, '--role', 'worker');
  const rotate = ['swarm', 'join-token', '--rotate', '--quiet', 'worker'];
  const { code, stdout, stderr } = await run(['docker', '-H', `unix://${one.socket}`, ...rotate]);
  expect(code, stderr).toBe(0);
  await refused(three, old);
  expect((await invites(one)).filter(({ role }) => role === 'worker')).toMatchObject([{ isToken: true }]);
  expect(await on(three, 'join', stdout.trim())).toMatchObject({ code: 0 });
  expect(await on(three, 'leave')).toMatchObject({ code: 0 });
});

it.each([
  ['one member', () => [one, one]],
  ['two members', () => [one, two]],
])('of two hosts that join at once by one use through %s, one stays', async (_, doors) => {
  const text = await invite(one, '--uses', '1');
  const joiners = [three, four];
  const ran = await Promise.all(joiners.map((host, at) => on(host, 'join', through(text, doors()[at]!))));
  expect(ran.map(({ code }) => code).toSorted()).toEqual([0, 1]);
  const winner = joiners[ran.findIndex(({ code }) => code === 0)]!;
  await until('one use', async () => (await invites(one)).at(-1)?.hosts.join() === winner.name);
  expect(await on(winner, 'leave')).toMatchObject({ code: 0 });
});

it("after their invite's end, members meet a host that was away and one that has lost its store", async () => {
  await stop(two);
  const text = await invite(one, '--uses', '1');
  expect(await on(three, 'join', text)).toMatchObject({ code: 0 });
  await sees(one, three);
  // Host two has never heard of three, and nobody else is there to tell it.
  await stop(one);
  await start(two, LATER);
  await sees(two, three);
  await stop(two);
  await stop(three);
  for (const host of [one, three])
    for (const name of ['store', 'passes.json'])
      rmSync(join(host.dir, 'data', name), { recursive: true, force: true });
  // Alone, the first host cannot know that the invite is used up.
  await start(one);
  await refused(four, through(text, one));
  await stop(one);
  await start(two, LATER);
  for (const host of [one, three]) {
    await start(host, LATER);
    await sees(host, two);
  }
});

it('a seed leads a host with a lost store to a member that has no admissions', async () => {
  for (const host of [one, two, three]) await stop(host);
  rmSync(join(one.dir, 'data', 'store'), { recursive: true });
  rmSync(join(two.dir, 'data', 'passes.json'));
  await start(two, LATER);
  await start(one, LATER, ['--seed', `127.0.0.1:${two.port}`]);
  await sees(one, two);
});
