/**
 * A member with a valid certificate that breaks the rules: its node runs in this process and sends what a
 * test wants.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'vitest';
import { type Identity, loadIdentity } from '../../../agent/base/keys/keys.ts';
import { joinMesh } from '../../../agent/base/keys/membership-files.ts';
import { createNodeCrypto } from '../../../agent/base/keys/node-crypto.ts';
import { createMeshTransport, type MeshTransport } from '../../../agent/drivers/mesh/mesh.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { encode } from '../../../protocol/base/wire/codec.ts';
import type { Row } from '../../../protocol/rows/records/row.ts';
import { signRow } from '../../../protocol/rows/records/sign.ts';
import { encodeChain } from '../../../protocol/rows/trust/certificate.ts';
import type { Crypto } from '../../../protocol/rows/trust/crypto.ts';
import { inviteOf } from '../../cli/hosts.ts';
import type { Agent } from '../../hostile/bed.ts';
import { dialled } from '../../mesh/nodes.ts';

export interface HostileMember {
  mesh: MeshTransport;
  identity: Identity;
  /** the host under attack */
  target: HostId;
  /** hosts whose last link has ended */
  down: HostId[];
  sign(row: Pick<Row, 'kind' | 'id' | 'group'>, body: unknown): Row;
  /** its certificate, without which no host can check its rows */
  certificate(): Row;
  close(): Promise<void>;
}

export async function joinHostile(victim: Agent): Promise<HostileMember> {
  const dir = mkdtempSync(join(tmpdir(), 'shoal-hostile-'));
  const { identity } = joinMesh(dir, await inviteOf(victim.host), Date.now());
  const crypto: Crypto = createNodeCrypto(identity.signing.seed);
  const down: HostId[] = [];
  const mesh = createMeshTransport({
    identity: { host: identity.host, signing: identity.signing },
    mesh: identity.mesh,
    chain: identity.chain,
    crypto,
    listen: { address: '127.0.0.1', port: 0 },
    events: {
      peerUp: () => undefined,
      peerDown: (host) => down.push(host),
      frame: () => undefined,
      flood: () => undefined,
      call: (_, stream) => stream.abort('no'),
    },
  });
  await mesh.start();
  const target = loadIdentity(join(victim.host.dir, 'data')).host;
  // The victim may still be busy with the attack before this one, so that an attempt runs out of its time.
  await expect.poll(() => dialled(mesh, victim.host.port), { timeout: 180_000 }).toBe(target);
  let seq = 0;
  const sign: HostileMember['sign'] = (row, body) => {
    seq += 1;
    const stamps = { origin: identity.host, hlc: 0, epoch: 1, seq };
    return signRow(crypto, identity.mesh, { ...row, ...stamps, body: encode(body) });
  };
  const certificate = (): Row =>
    sign({ kind: 'member', id: identity.host, group: 'chain' }, { chain: encodeChain(identity.chain) });
  const close = async (): Promise<void> => {
    await mesh.close();
    rmSync(dir, { recursive: true, force: true });
  };
  return { mesh, identity, target, down, sign, certificate, close };
}
