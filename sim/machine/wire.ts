/** The calls that an agent makes to the network. See network.ts. */

import type { Drivers } from '../../agent/loop/loop.ts';
import type { PeerEndpoint } from '../../protocol/base/effect.ts';
import type { HostId, SocketAddress } from '../../protocol/base/identity.ts';
import type { Message } from '../../protocol/base/message.ts';
import type { Millis } from '../../protocol/base/time.ts';
import type { Agent, Host } from './host.ts';

export interface Wire {
  datagram(from: Host, address: string, port: number, bytes: Uint8Array): void;
  send(from: Host, to: HostId, message: Message): void;
  broadcast(from: Host, message: Message): void;
  announce(from: Host, said: Uint8Array): void;
  dial(from: Host, at: SocketAddress): void;
  setLinks(from: Host, ring: readonly PeerEndpoint[], known: readonly PeerEndpoint[]): void;
  probe(
    from: Host,
    address: string,
    port: number,
    timeoutMs: Millis,
    done: Parameters<Drivers['probe']>[3],
  ): void;
  opened(agent: Agent): void;
  /** closes the agent's sockets, as its kernel does, unless the machine is off */
  closed(host: Host, agent: Agent): void;
}
