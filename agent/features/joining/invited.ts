/** Lets an invited host find the mesh: by the addresses in its invite, or by a member that dials it. */
import type { HostId, SocketAddress } from '../../../protocol/base/identity.ts';
import type { State } from '../../../protocol/base/state.ts';
import { publicIpOf, reachabilityOf } from '../../../protocol/membership/verdict/reachability.ts';
import { hostAddressOf, hostBody } from '../../../protocol/membership/verdict/view.ts';
import { retry } from '../../base/waiting.ts';
import type { MeshTransport } from '../../drivers/mesh/mesh.ts';
import { JOIN_TIMEOUT_MS } from './timeouts.ts';

const OTHERS_IN_INVITE = 3;
/** An invite with more than 32 addresses is refused. */
const OWN_IN_INVITE = 16;
const DIAL_EVERY_MS = 1_000;

/**
 * Lists addresses for an invite: those of this site first, then public ones. The joining host tries them in
 * this order.
 */
export function addressesForInvite(state: State, addresses: string[]): string[] {
  const own = addresses.slice(0, OWN_IN_INVITE).map((address) => ({ address, port: state.facts.port }));
  const peers = [...state.gossip.peers.keys()];
  const local = peers.filter((host) => reachabilityOf(state, host) === 'local');
  const near = local.flatMap((host) => hostAddressOf(state, host) ?? []);
  const outer = [state.self, ...peers].flatMap((host) => publicDoorOf(state, host));
  const all = [...own, ...near.slice(0, OTHERS_IN_INVITE), ...outer.slice(0, 1 + OTHERS_IN_INVITE)];
  return [...new Set(all.map(({ address, port }) => `${address}:${port}`))];
}

function publicDoorOf(state: State, host: HostId): SocketAddress[] {
  const address = publicIpOf(state, host);
  const port = hostBody(state, host)?.port;
  return address && port ? [{ address, port }] : [];
}

export interface InvitedDialContext {
  mesh: Pick<MeshTransport, 'dial'>;
  closing: AbortSignal;
}

/**
 * Dials an invited host until it has begun to join, since that host cannot dial a mesh that is wholly behind
 * NAT. Its `shoal join` reports a failure.
 */
export function dialInvitedHost(
  { mesh, closing }: InvitedDialContext,
  { address, port }: SocketAddress,
): void {
  const pace = { everyMs: DIAL_EVERY_MS, forMs: JOIN_TIMEOUT_MS, signal: closing, ref: false };
  retry(() => mesh.dial(address, port), pace).catch(() => undefined);
}
