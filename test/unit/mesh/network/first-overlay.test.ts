/** A new mesh is encrypted, unless the overlay network of its first host does not start. */

import { expect, it, onTestFinished, vi } from 'vitest';
import {
  type EncryptionContext,
  encryptNewMesh,
  whyCannotJoinEncrypted,
} from '../../../../agent/features/joining/encryption.ts';
import { encryptionInfo } from '../../../../protocol/views/queries/encryption.ts';
import type { Host } from '../../../../sim/machine/host.ts';
import { addHost, stateOf } from '../../../../sim/mesh/mesh.ts';
import { hostOf } from '../scenario.ts';
import { tunnelledMesh } from './tunnels.ts';

function contextOf(host: Host): EncryptionContext {
  const closing = new AbortController();
  onTestFinished(() => closing.abort());
  const network = { tryWireGuard: async () => null } as EncryptionContext['network'];
  const firewall = { chainsFault: async () => null };
  return { loop: host.agent!.loop, network, firewall, closing: closing.signal };
}

/** Creates a mesh on a host whose network has not reported yet. */
async function newMesh(isAsked?: boolean) {
  const { mesh, run } = tunnelledMesh({ hosts: 1 });
  const first = hostOf(mesh, 1);
  const { loop } = first.agent!;
  const post = loop.post.bind(loop);
  const reports = vi.spyOn(loop, 'post').mockImplementation((event) => {
    if (event.kind !== 'network') post(event);
  });
  const ticks = setInterval(() => run(250), 5);
  onTestFinished(() => clearInterval(ticks));
  await encryptNewMesh(contextOf(first), isAsked);
  await vi.waitUntil(() => first.net.block !== null, { timeout: 20_000 });
  return {
    info: () => encryptionInfo(stateOf(first)),
    fail: () => post({ kind: 'network', up: null, failure: 'nft is missing' }),
    start() {
      reports.mockRestore();
      const wireGuard = { key: `${'A'.repeat(43)}=`, isKernel: true };
      const up = { name: 'shoal', block: first.net.block!, former: [], lost: [], wireGuard };
      post({ kind: 'network', up, failure: null });
    },
    async join() {
      const second = addHost(mesh);
      run(3_000);
      return whyCannotJoinEncrypted(contextOf(second));
    },
  };
}

const PATIENCE = { timeout: 20_000 };

it('a first host whose overlay network fails admits hosts', async () => {
  const { fail, join, info } = await newMesh();
  fail();
  expect(await join()).toBeNull();
  expect(info()).toMatchObject({ isOn: false, isPending: true });
}, 60_000);

it('it encrypts again if its network starts while it is alone', async () => {
  const { fail, start, info } = await newMesh();
  fail();
  await expect.poll(info, PATIENCE).toMatchObject({ isPending: true });
  start();
  await expect.poll(info, PATIENCE).toMatchObject({ isOn: true });
}, 60_000);

it('`--encrypt` holds although the network fails', async () => {
  const { fail, join, info } = await newMesh(true);
  fail();
  expect(await join()).toContain('h1 has no overlay network');
  expect(info().isOn).toBe(true);
}, 60_000);
