/**
 * A host joins through a member that dies as soon as it has admitted the new host, or that is frozen for a
 * while.
 */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { joinMesh } from '../../agent/base/keys/membership-files.ts';
import { createNodeCrypto, createVerifier, sha256 } from '../../agent/base/keys/node-crypto.ts';
import { createMeshTransport, type MeshTransport } from '../../agent/drivers/mesh/mesh.ts';
import { freePorts } from '../../cli/demo/ports.ts';
import { decodeAndVerifyInvite, formatInvite } from '../../protocol/rows/trust/invite.ts';
import { createHost, endAll, type Host, inviteOf, on, startAgent } from './hosts.ts';

let first: Host;
let joiner: Host;
let inviter: ChildProcess;

beforeAll(async () => {
  [first, joiner] = (await Promise.all(['first', 'joiner'].map(createHost))) as [Host, Host];
});
afterAll(endAll);

/** A member that admits one host, sends it nothing and ends. */
async function briefMember(invite: string): Promise<{ mesh: MeshTransport; gone: Promise<void> }> {
  const { identity } = joinMesh('/nonexistent', invite, Date.now());
  const gone = Promise.withResolvers<void>();
  const nothing = (): undefined => undefined;
  const mesh = createMeshTransport({
    identity: { host: identity.host, signing: identity.signing },
    mesh: identity.mesh,
    chain: identity.chain,
    crypto: createNodeCrypto(identity.signing.seed),
    listen: { address: '127.0.0.1', port: 0 },
    events: {
      peerUp: () => void mesh.close().then(gone.resolve),
      peerDown: nothing,
      frame: nothing,
      flood: nothing,
      call: nothing,
    },
  });
  await mesh.start();
  return { mesh, gone: gone.promise };
}

/** Forwards connections from a port that was closed until now. */
async function openWay(from: number, to: number): Promise<void> {
  const server = createServer((near) => {
    const far = connect(to, '127.0.0.1');
    for (const socket of [near, far]) socket.on('error', () => socket.destroy());
    near.pipe(far).pipe(near);
  });
  server.listen(from, '127.0.0.1').unref();
  await once(server, 'listening');
}

it('join succeeds only when the new host knows the other members', async () => {
  [inviter] = await Promise.all([startAgent(first), startAgent(joiner)]);
  await on(first, 'init');
  const text = await inviteOf(first, 2);
  const { mesh, gone } = await briefMember(text);
  const parsed = decodeAndVerifyInvite(text, { verify: createVerifier(), hash: sha256 }, Date.now());
  if (!parsed.ok) throw new Error(parsed.why);
  const [later = 0] = await freePorts(1);
  const addresses = [`127.0.0.1:${mesh.address.port}`, `127.0.0.1:${later}`];
  const joining = on(joiner, 'join', formatInvite({ ...parsed.invite, addresses }, sha256));
  await gone;
  await openWay(later, first.port);
  expect(await joining).toMatchObject({ code: 0 });
  const names = JSON.parse((await on(joiner, 'hosts', '--json')).out).data.map(({ name }: Host) => name);
  expect(names).toEqual(['first', 'joiner']);
  // An invite without a role admits an operator host (rule T3).
  expect(await on(joiner, 'host', 'drain', 'joiner')).toMatchObject({ code: 0 });
});

it('join goes on while the member is busy, and gives up meanwhile where nobody answers', async () => {
  expect(await on(joiner, 'leave', '--json')).toMatchObject({ code: 0 });
  const astray = await createHost('astray');
  await startAgent(astray);
  const text = await inviteOf(first);
  const parsed = decodeAndVerifyInvite(text, { verify: createVerifier(), hash: sha256 }, Date.now());
  if (!parsed.ok) throw new Error(parsed.why);
  const addresses = (await freePorts(1)).map((port) => `127.0.0.1:${port}`);
  inviter.kill('SIGSTOP');
  const joining = on(joiner, 'join', text);
  try {
    const { err } = await on(astray, 'join', formatInvite({ ...parsed.invite, addresses }, sha256));
    expect(err).toContain(
      `no host of the mesh answered within 10 s: ${addresses[0]}: nothing is listening there`,
    );
    // Three handshakes time out in this time, which would end the other join too if they counted as failures.
    await sleep(8_000);
  } finally {
    inviter.kill('SIGCONT');
  }
  expect(await joining).toMatchObject({ code: 0, err: expect.not.stringContaining('not joined') });
});

it('an invite admits one host, unless it was made for more', async () => {
  const [one, other] = (await Promise.all(['one', 'other'].map(createHost))) as [Host, Host];
  await Promise.all([startAgent(one), startAgent(other)]);
  const text = (await on(first, 'invite')).out.trim();
  expect(await on(one, 'join', text)).toMatchObject({ code: 0 });
  expect(await on(other, 'join', text)).toMatchObject({ code: 1, err: expect.stringContaining('used up') });
});
