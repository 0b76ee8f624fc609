/** A host's certificate chain, with which every host can verify its rows without asking another. */

import type { HostId } from '../../base/identity.ts';
import { bytes, object } from '../../base/wire/shape.ts';
import { decodeChain } from '../trust/certificate.ts';
import type { RecordKind } from './kind.ts';
import { bodyByOrigin, type Table } from './table.ts';

const parse = object({ chain: bytes(1, 32 * 1024) });
export type MemberChainBody = ReturnType<typeof parse>;

export const memberChainKind: RecordKind<MemberChainBody> = {
  writer: 'owner',
  retention: 'disk',
  parse,
  mayWrite: (id, group, origin) => id === origin && group === 'chain',
};

/** Returns the chain that the host has published, if its member row is stored here. */
export const certificateChain = (table: Table, host: HostId): Uint8Array | undefined =>
  bodyByOrigin(table, 'member', host, 'chain')?.chain;

/** Cache of `isWorker` by chain. */
const workers = new WeakMap<Uint8Array, boolean>();

/**
 * True if the host's certificate is a worker's. Its member row is stored only after its chain was verified.
 */
export function isWorker(table: Table, host: HostId): boolean {
  const chain = certificateChain(table, host);
  if (!chain) return false;
  const found = workers.get(chain) ?? decodeChain(chain)[0]?.role === 'worker';
  workers.set(chain, found);
  return found;
}
