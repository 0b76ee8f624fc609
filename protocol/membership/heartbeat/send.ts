/** Makes and sends the heartbeat machine's datagrams. */
import type { Millis } from '../../base/time.ts';
import type { HeartbeatLink } from './link.ts';
import { encodeHeartbeat, type HeartbeatPacket, type HeartbeatPacketType, hostIdPrefix } from './packet.ts';
import { pickRelayedLoads } from './relay.ts';
import type { HeartbeatState } from './state.ts';
import type { HeartbeatEffect } from './types.ts';

/** late answers to this many datagrams still measure the round trip */
const SENT_KEPT = 8;

/**
 * Only regular heartbeats carry relayed loads, so an answer is never longer than the feeler that asked for
 * it.
 */
export function sendHeartbeat(
  state: HeartbeatState,
  link: HeartbeatLink,
  type: HeartbeatPacketType,
  { now, wall }: { now: Millis; wall: Millis },
  effects: HeartbeatEffect[],
): void {
  if (link.address === '' || link.port === 0) return;
  const counter = state.counter + 1;
  const packet: HeartbeatPacket = {
    ...state.feed,
    type,
    sender: hostIdPrefix(state.identity.self),
    epoch: state.identity.epoch,
    starts: state.identity.starts,
    counter,
    mainAgeMs: state.mainAgeMs,
    wall,
    echo: link.last?.counter ?? 0,
    echoDelayMs: link.last === undefined ? undefined : now - link.last.at,
    relayed: type === 'beat' ? pickRelayedLoads(state.links, link, now) : [],
  };
  const bytes = encodeHeartbeat(packet, link.peer.host, state.mac);
  if (bytes === undefined) return;
  state.counter = counter;
  state.counters.sent++;
  link.sent.push({ counter, at: now });
  if (link.sent.length > SENT_KEPT) link.sent.shift();
  effects.push({ kind: 'datagram', host: link.peer.host, address: link.address, port: link.port, bytes });
}
