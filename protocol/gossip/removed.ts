/**
 * Deals with removed hosts that still run: they are told of their removal, and may dispute it (rules T2, T7).
 */

import type { PeerEndpoint } from '../base/effect.ts';
import { tryOr } from '../base/failures/try-or.ts';
import type { HostId } from '../base/identity.ts';
import { logNotice } from '../base/notices.ts';
import { emit, type State } from '../base/state.ts';
import { hlcWall } from '../base/time.ts';
import { decode } from '../base/wire/codec.ts';
import { admissionStepsOf, isRevoked, revokedInviter } from '../membership/verdict/revoked.ts';
import { hostName, isKnownHost } from '../membership/verdict/view.ts';
import { certificateChain } from '../rows/records/member.ts';
import { removedHosts } from '../rows/records/merge.ts';
import { type HostSettingBody, hostSettingKind, isHostRemovalRow } from '../rows/records/node.ts';
import type { Row } from '../rows/records/row.ts';
import { entriesOf, entriesOfOrigin, entryOf, rowIds } from '../rows/records/table.ts';
import { chunkRows } from './spread.ts';

/**
 * A dispute is reported for this long after it was last heard of. The sides dial each other again and again
 * while both run.
 */
const DISPUTE_MS = 150_000;
/** A removed host is looked for this long, since it may be the other side of a partition. */
const SOUGHT_MS = 7 * 24 * 3_600_000;

/**
 * Returns all that a revoked host may still be sent: its removal, or the revocation of the host that admitted
 * it, and the certificates that verify these rows.
 */
function removalNotice(state: State, host: HostId): Row[] {
  const { table, gossip } = state;
  const inviters =
    gossip.voided.get(host) ?? admissionStepsOf(state, certificateChain(table, host)).map(({ by }) => by);
  const removals = entriesOf(table, 'node', host).filter(({ row }) => isHostRemovalRow(row));
  const told = removals.length > 0 ? removals : inviters.flatMap((by) => entriesOf(table, 'revocation', by));
  const writers = new Set(told.map(({ row }) => row.origin));
  const certificates = [...writers].flatMap((writer) => entriesOf(table, 'member', writer));
  return [...certificates, ...told].map(({ row }) => row);
}

export function sendRemovalNotice(state: State, to: HostId): void {
  for (const rows of chunkRows(removalNotice(state, to), state.config.tunables.batchBytes))
    emit(state, { kind: 'send', to, message: { type: 'rows', how: 'repair', rows } });
}

/**
 * Forgets what was heard of revoked hosts, or they would count as silent for ever. A connected one is told
 * why.
 */
export function forgetRemovedHosts(state: State): void {
  for (const host of [...removedHosts(state.table), ...state.gossip.voided.keys()]) {
    state.membership.near.delete(host);
    state.membership.peers.delete(host);
    if (state.gossip.peers.delete(host)) sendRemovalNotice(state, host);
  }
}

/**
 * Returns the hosts that this host has lately removed. Two sides that have removed each other would otherwise
 * never meet.
 */
export const removedHostsToDial = (state: State): PeerEndpoint[] =>
  rowIds(state.table, 'revocation').flatMap((host) => {
    const own = entryOf(state.table, 'revocation', host, `${state.self}.0`, state.self);
    const publicKey = state.gossip.members.get(host)?.publicKey;
    if (!own?.body.at || !publicKey || state.wall - hlcWall(own.row.hlc) > SOUGHT_MS) return [];
    return { host, publicKey, ...own.body.at };
  });

/** True if the row removes this host, and its writer did not know of a removal by this host (rule T7). */
export function isUninformedRemoval(state: State, row: Row): boolean {
  if (!isHostRemovalRow(row) || row.id !== state.self) return false;
  const { upheld } = bodyOf(row);
  return entriesOfOrigin(state.table, state.self).some(
    (own) => isHostRemovalRow(own.row) && upheld?.includes(own.row.id) === false,
  );
}

/** The merge refuses a body that cannot be read. */
const bodyOf = (row: Row): HostSettingBody => tryOr({}, () => hostSettingKind.parse(decode(row.body), ''));

/** Notes that this host does not obey a genuine removal of a member. */
export function noteRemovalDispute(state: State, row: Row): void {
  if (!isHostRemovalRow(row) || !isKnownHost(state, row.id)) return;
  const isNew = !removalDisputes(state).some(({ removed }) => removed === row.id);
  state.gossip.disputes.set(row.id, { by: row.origin, at: state.now });
  if (isNew) logNotice(state, 'removal-ignored', { by: row.origin, removed: row.id });
}

/** Returns the removals of members that this host has lately heard of and does not obey. */
export const removalDisputes = (state: State): { by: HostId; removed: HostId }[] =>
  [...state.gossip.disputes]
    .filter(([removed, { at }]) => state.now - at < DISPUTE_MS && !isRevoked(state, removed))
    .map(([removed, { by }]) => ({ by, removed }));

/** Describes each dispute and how to resolve it, one line each. `own` is what the lines call this host. */
export function removalDisputeTexts(state: State, own = 'this host'): string[] {
  const name = (host: HostId): string => (host === state.self ? own : hostName(state, host));
  const texts = [...Map.groupBy(removalDisputes(state), ({ by }) => by)].map(([by, list]) => {
    const removed = list.map((dispute) => name(dispute.removed)).sort();
    const why = isRevoked(state, by) ? 'was removed itself' : `did not know of a removal by ${own}`;
    return (
      `${name(by)} has removed ${removed.join(', ')}, but ${own} ignores that removal, since ${name(by)} ${why}: ` +
      `while ${name(by)} is running there are two meshes, and each runs every service. ` +
      'Choose one side, and run `shoal leave --force` and `shoal join INVITE` on the hosts of the other'
    );
  });
  const inviter = revokedInviter(state);
  if (inviter === undefined) return texts;
  return [
    ...texts,
    `${own} was invited by ${name(inviter)}, which was then removed by a host that did not know ${own} had joined: ` +
      `the other hosts refuse it, so there are two meshes. Run \`shoal leave --force\` on ${own}, and \`shoal join\` with a new invite`,
  ];
}
