/** Hosts join by themselves with `--invite-file` (rule T15). The tests share one mesh, and run in order. */
import type { ChildProcess } from 'node:child_process';
import { watch, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { hasIdentity, loadIdentity, saveIdentity } from '../../agent/base/keys/keys.ts';
import { readInviteFile } from '../../agent/features/joining/invite-file.ts';
import { createClient } from '../../cli/connection/client/client.ts';
import { createHost, endAgent, endAll, type Host, inviteOf, on, startAgent } from './hosts.ts';

const WAIT = { timeout: 60_000, interval: 300 };
let first: Host;
let second: Host;
let maker: ChildProcess;
let joiner: ChildProcess;

const fileOf = (host: Host): string => join(host.dir, 'invite');
const start = (host: Host, ...flags: string[]): Promise<ChildProcess> =>
  startAgent(host, ['--socket', host.socket, '--invite-file', fileOf(host), ...flags]);
const complaintOf = async (host: Host): Promise<string> => {
  const { code, err } = await on(host, 'host', 'ls');
  return code === 0 ? '' : err;
};
const says = (host: Host, text: RegExp) => expect.poll(() => complaintOf(host), WAIT).toMatch(text);
const joins = (host: Host) => says(host, /^$/);
const stateOf = async (id: string): Promise<string> => (await on(first, 'host', 'inspect', id)).out;

beforeAll(async () => {
  [first, second] = [await createHost('first'), await createHost('second')];
  maker = await startAgent(first);
  await on(first, 'init');
});
afterAll(endAll);

it('waits for its file and for the mesh, and keeps one key across a crash', async () => {
  const invite = await inviteOf(first);
  await endAgent(maker, 'SIGTERM');
  joiner = await start(second);
  await says(second, /there is no such file/);
  writeFileSync(fileOf(second), invite);
  await says(second, /keeps trying .* nothing is listening there/);
  const { host } = loadIdentity(join(second.dir, 'data', 'joining'));
  await endAgent(joiner, 'SIGKILL');
  [maker, joiner] = await Promise.all([startAgent(first), start(second)]);
  await joins(second);
  await expect.poll(() => stateOf(host), WAIT).toContain('state: alive');
});

it('lets only the command repeat a join, and only for the same role', async () => {
  const invite = await inviteOf(first);
  expect(await on(second, 'join', invite)).toMatchObject({
    code: 0,
    out: expect.stringContaining('already a member'),
  });
  const byApi = createClient(second.socket).call('POST /join', { body: { invite } });
  await expect(byApi).rejects.toMatchObject({ code: 'ALREADY_A_MEMBER' });
  const forWorker = (await on(first, 'invite', '--role', 'worker')).out;
  expect(await on(second, 'join', forWorker)).toMatchObject({
    code: 1,
    err: expect.stringContaining('role to worker'),
  });
});

it('stays out after leaving, even if its file was written again before', async () => {
  writeFileSync(fileOf(second), await inviteOf(first));
  expect(await on(second, 'leave', '--json')).toMatchObject({ code: 0 });
  await endAgent(joiner, 'SIGKILL');
  joiner = await start(second);
  await says(second, /will not use .* has left/);
});

/**
 * Leaves what a late failure of an attempt does: the mesh knows the key as one that has left, and the host
 * has only that key.
 */
async function failLate(): Promise<{ invite: string; id: string }> {
  const invite = (await on(first, 'invite', '--uses', '1')).out;
  await endAgent(joiner, 'SIGTERM');
  joiner = await startAgent(second);
  expect(await on(second, 'join', invite)).toMatchObject({ code: 0 });
  const identity = loadIdentity(join(second.dir, 'data'));
  await on(second, 'leave', '--json');
  await endAgent(joiner, 'SIGTERM');
  saveIdentity(join(second.dir, 'data', 'joining'), identity);
  writeFileSync(fileOf(second), invite);
  return { invite: readInviteFile(fileOf(second)).id, id: identity.host };
}

it('stops if the invite was revoked after the members had learned its key', async () => {
  const { invite } = await failLate();
  expect(await on(first, 'invite', 'rm', invite)).toMatchObject({ code: 0 });
  const written: unknown[] = [];
  const watcher = watch(join(second.dir, 'data'), (_, name) => written.push(name));
  joiner = await start(second);
  await says(second, /will not use .* was revoked/).finally(() => watcher.close());
  // With that file, an agent that is killed during the attempt would start again as a member.
  expect(written).not.toContain('identity.json');
  expect(written).toContain('store');
});

it('joins although its own earlier attempt has taken the only use of the invite', async () => {
  const { id } = await failLate();
  joiner = await start(second);
  await joins(second);
  await expect.poll(() => stateOf(id), WAIT).toContain('state: alive');
});

it("is refused or admitted by a seed after the invite's maker has died, and stays out once removed", async () => {
  const third = await createHost('third');
  // These invites name only their maker, since no other host is connected.
  await endAgent(joiner, 'SIGTERM');
  const [revoked, valid] = [await inviteOf(first), await inviteOf(first)];
  joiner = await start(second);
  await joins(second);
  writeFileSync(fileOf(third), revoked);
  const { id } = readInviteFile(fileOf(third));
  await expect.poll(() => on(second, 'invite', 'rm', id), WAIT).toMatchObject({ code: 0 });
  await endAgent(maker, 'SIGKILL');
  const seed = ['--seed', `localhost:${second.port}`];
  const agent = await start(third, ...seed);
  await says(third, /will not use .* refused this host: its invite was revoked/);
  writeFileSync(fileOf(third), valid);
  await joins(third);
  writeFileSync(fileOf(third), await inviteOf(second));
  expect(await on(second, 'host', 'rm', 'third', '--force')).toMatchObject({ code: 0 });
  await says(third, /removed/);
  await expect.poll(() => hasIdentity(join(third.dir, 'data')), WAIT).toBe(false);
  await endAgent(agent, 'SIGTERM');
  await start(third, ...seed);
  await says(third, /will not use .* has been a member/);
});
