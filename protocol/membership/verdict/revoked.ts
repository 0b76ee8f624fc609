/** Tells which hosts, certificates and rows a revocation has made void (rule T8). */

import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { encode } from '../../base/wire/codec.ts';
import type { RowEntry } from '../../rows/records/kind.ts';
import { certificateChain } from '../../rows/records/member.ts';
import { isRemovedHost } from '../../rows/records/merge.ts';
import { KEEP_LIST_HASH_BYTES, type KeyRevocationBody } from '../../rows/records/revocation.ts';
import { type Row, rowKey } from '../../rows/records/row.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { decodeChain, type MeshCertificate } from '../../rows/trust/certificate.ts';
import { keyId } from '../../rows/trust/crypto.ts';

/**
 * The union of the keep lists in all revocations of one key. `isComplete`: all pieces of at least one list
 * are here.
 */
interface Kept {
  hashes: ReadonlySet<string>;
  isComplete: boolean;
}

const unions = new WeakMap<readonly RowEntry[], Kept>();

/**
 * Returns the hashes of the key's rows and certificates that stay valid; undefined if the key is not revoked.
 */
export function revocationKeepList({ table }: State, host: HostId): Kept | undefined {
  const entries = entriesOf(table, 'revocation', host);
  if (entries.length === 0) return undefined;
  const kept = unions.get(entries) ?? unite(entries);
  unions.set(entries, kept);
  return kept;
}

function unite(entries: readonly RowEntry<KeyRevocationBody>[]): Kept {
  const hashes = new Set<string>();
  for (const { body } of entries)
    for (let at = 0; at < body.kept.length; at += KEEP_LIST_HASH_BYTES)
      hashes.add(body.kept.subarray(at, at + KEEP_LIST_HASH_BYTES).toBase64());
  const lists = Map.groupBy(entries, ({ row, body }) => `${row.group.split('.')[0]} ${body.pieces}`);
  const isComplete = [...lists.values()].some(
    (list) => new Set(list.map(({ row }) => row.group)).size === list[0]?.body.pieces,
  );
  return { hashes, isComplete };
}

const hashOf = ({ crypto }: State, value: unknown): Uint8Array =>
  crypto.hash(encode(value)).subarray(0, KEEP_LIST_HASH_BYTES);

/**
 * Identifies one version of a row in a keep list. A part of the signature would not do, since the key's
 * holder can choose it.
 */
export const rowHash = (state: State, row: Row): Uint8Array =>
  hashOf(state, ['row', rowKey(row), row.hlc, row.epoch, row.seq, row.body, row.sig]);

/** Identifies a row by its key alone. In a keep list it means that some version of the row stays valid. */
export const rowKeyHash = (state: State, row: Row): Uint8Array => hashOf(state, ['key', rowKey(row)]);

export const survivesRevocation = ({ hashes }: Kept, hash: Uint8Array): boolean =>
  hashes.has(hash.toBase64());

/** One step of a chain: `by` has signed the invite of `host`. `hash` stands for the certificate of `host`. */
interface ChainStep {
  by: HostId;
  host: HostId;
  hash: Uint8Array;
}

function chainStepsIn(state: State, chain: readonly MeshCertificate[]): ChainStep[] {
  const idOf = ({ subject }: MeshCertificate): HostId => keyId(subject, state.crypto.hash);
  return chain.flatMap((certificate, at) => {
    const inviter = chain[at + 2];
    if (certificate.kind !== 'host' || !inviter) return [];
    const hash = hashOf(state, ['certificate', certificate]);
    return { by: idOf(inviter), host: idOf(certificate), hash };
  });
}

const chainSteps = new WeakMap<Uint8Array, ChainStep[]>();

/** Returns the steps of an encoded chain that has been verified. */
export function admissionStepsOf(state: State, chain: Uint8Array | undefined): ChainStep[] {
  if (!chain) return [];
  const found = chainSteps.get(chain) ?? chainStepsIn(state, decodeChain(chain));
  chainSteps.set(chain, found);
  return found;
}

function isUnlisted(state: State, { by, hash }: ChainStep): boolean {
  const kept = revocationKeepList(state, by);
  return kept?.isComplete === true && !survivesRevocation(kept, hash);
}

/** Returns the revoked host whose list lacks this host's own certificate, or that of one of its inviters. */
export const revokedInviter = (state: State): HostId | undefined =>
  admissionStepsOf(state, state.identity.chain).find((step) => isUnlisted(state, step))?.by;

/**
 * True if the step is not in its signer's keep list. Hosts that the same list leaves out still accept each
 * other, like one side of a partition.
 */
const isVoidStep = (state: State, step: ChainStep): boolean =>
  isUnlisted(state, step) && step.by !== revokedInviter(state);

/** True if a revoked key has admitted a host of this verified chain, and no revocation lists that host. */
export const isChainRevoked = (state: State, chain: Uint8Array | undefined): boolean =>
  state.table.kinds.has('revocation') &&
  admissionStepsOf(state, chain).some((step) => isVoidStep(state, step));

const isRemoved = (state: State, host: HostId): boolean =>
  isRemovedHost(state.table, host) || revocationKeepList(state, host) !== undefined;

/** True if the host was removed, or is void together with the host that admitted it. */
export const isRevoked = (state: State, host: HostId): boolean =>
  isRemoved(state, host) ||
  state.gossip.voided.has(host) ||
  isChainRevoked(state, certificateChain(state.table, host));

/**
 * True if the verified chain of a host or invite proves nothing any more. While the list of a removed inviter
 * is missing, only the hosts that are members here stay.
 */
export function isChainVoid(state: State, chain: readonly MeshCertificate[]): boolean {
  const first = chain.find(({ kind }) => kind === 'host');
  if (first && isRemoved(state, keyId(first.subject, state.crypto.hash))) return true;
  return chainStepsIn(state, chain).some((step) =>
    revocationKeepList(state, step.by)?.isComplete
      ? isVoidStep(state, step)
      : isRemoved(state, step.by) && !state.gossip.members.has(step.host),
  );
}

/** True if a revoked key has signed the row, and no revocation lists it. A host never doubts its own rows. */
export function isRowRevoked(state: State, row: Row): boolean {
  const kept = revocationKeepList(state, row.origin);
  return kept !== undefined && row.origin !== state.self && !survivesRevocation(kept, rowHash(state, row));
}
