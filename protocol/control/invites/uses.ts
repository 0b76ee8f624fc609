/** Reads from the members' certificates which hosts each invite has admitted (rule T10). */
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { hostBody } from '../../membership/verdict/view.ts';
import type { InviteRecord } from '../../model/objects/types/invite.ts';
import { certificateChain } from '../../rows/records/member.ts';
import { decodeChain, type MeshCertificate } from '../../rows/trust/certificate.ts';
import { type Crypto, keyId } from '../../rows/trust/crypto.ts';
import { inviteRotationOf } from '../../views/swarm/rotation.ts';

const ID_CHARACTERS = 12;

export function inviteFromCertificate(invite: MeshCertificate, hash: Crypto['hash']): InviteRecord {
  const { subject, role, notAfter, uses } = invite;
  const id = keyId(subject, hash).slice(0, ID_CHARACTERS);
  return {
    id,
    role,
    expiresAt: notAfter,
    rotation: inviteRotationOf(invite),
    ...(uses !== undefined && { uses }),
  };
}

export interface InviteUse {
  host: HostId;
  /** by the clock of `host` */
  at: Millis;
  invite: InviteRecord;
  /** the host that created the invite */
  by: HostId;
}

/**
 * Returns the use by the chain's own host, then that by its inviter, and so on. The first host of a mesh has
 * used no invite.
 */
export const inviteUsesIn = (chain: readonly MeshCertificate[], hash: Crypto['hash']): InviteUse[] =>
  chain.flatMap(({ subject, notBefore }, place) => {
    const invite = chain[place + 1];
    if (invite?.kind !== 'invite') return [];
    const [host, by] = [keyId(subject, hash), keyId(invite.issuer, hash)];
    return { host, at: notBefore, invite: inviteFromCertificate(invite, hash), by };
  });

/** Cache by the bytes of a chain, since hashing the keys of all members takes time. */
const known = new WeakMap<Uint8Array, InviteUse[]>();

/** Like `inviteUsesIn`, for a host whose certificate this host holds. */
export function inviteUsesOfMember({ table, crypto }: State, host: HostId): InviteUse[] {
  const chain = certificateChain(table, host);
  if (!chain) return [];
  const uses = known.get(chain) ?? inviteUsesIn(decodeChain(chain), crypto.hash);
  known.set(chain, uses);
  return uses;
}

/**
 * Returns one use for each host, and for each of `others`. An inviter that never connected counts too:
 * otherwise one use could be spent on any number of made-up inviters. A join that failed gives its use back.
 */
export function allInviteUses(state: State, others: readonly InviteUse[] = []): InviteUse[] {
  const held = [...state.gossip.members.keys()].flatMap((host) => inviteUsesOfMember(state, host));
  const byHost = new Map([...others, ...held].map((use) => [use.host, use]));
  return [...byHost.values()].filter(({ host }) => !hostBody(state, host)?.withdrawn);
}

export const hostCountText = (count: number): string => `${count} ${count === 1 ? 'host' : 'hosts'}`;
