/** Answers a packet of any socket, from the zone or by the forwarder. */

import { isLoopback } from '../../../protocol/model/services/options/dns.ts';
import { answer, type Transport } from '../../../protocol/network/dns/answer.ts';
import { emptied, MAX_TCP_BYTES, RCODE, setRcode } from '../../../protocol/network/dns/wire.ts';
import type { Zone } from '../../../protocol/network/dns/zone.ts';
import { countOutcome, type Outcome } from './counters.ts';
import { createForwarder, type Forwarder } from './forward.ts';
import type { DnsAddress, WorkerSettings } from './messages.ts';
import { createStrangers } from './strangers.ts';
import { createUpstreamSource, isAtSite } from './upstreams.ts';

/** Sends the reply. True: the reply is still being sent, so its buffer must not be reused yet. */
type Send = (reply: Uint8Array) => boolean;

/** Answers one packet. The packet is valid until this returns. */
export type Respond = (packet: Buffer, transport: Transport, client: string, send: Send) => void;

/**
 * Makes the responder. `world` forwards to any upstream, `site` only to upstreams that may know private names, and
 * `count` gets the outcome of each packet.
 */
export function createResponder(
  zone: Zone,
  world: Forwarder,
  site: Forwarder,
  count: (outcome: Outcome) => void = () => {},
): Respond {
  let out = Buffer.alloc(MAX_TCP_BYTES);
  const admit = createStrangers(() => performance.now());
  return (packet, transport, client, send) => {
    zone.recursive = world.available();
    // A number below 2^30 is an integer for V8, which is faster.
    const rotation = Math.floor(Math.random() * 2 ** 30);
    const { verdict, length, limit, isOfMesh, resolvers } = answer(
      packet,
      transport,
      client,
      zone,
      rotation,
      out,
    );
    if (verdict === 'drop') return count('drop');
    const treatment = isOfMesh || transport === 'tcp' ? 'answer' : admit(client);
    if (treatment === 'drop') return count('drop');
    const reply = out.subarray(0, length);
    // The operator has chosen a service's own resolvers, so these may know private names too.
    const forwarder = verdict === 'forwardToSite' && !resolvers ? site : world;
    const isAvailable = resolvers !== undefined || forwarder.available();
    // Refuse instead of saying that the name does not exist: this host's own programs then ask the next server of
    // resolv.conf.
    if (verdict === 'forwardToSite' && !isAvailable && isLoopback(client)) setRcode(reply, RCODE.REFUSED);
    if (verdict === 'reply' || !isAvailable) {
      count('reply');
      if (send(treatment === 'truncate' ? emptied(reply) : reply)) out = Buffer.alloc(MAX_TCP_BYTES);
      return;
    }
    count('forward');
    void forwarder.forward(Buffer.from(reply), client, limit, resolvers).then(send);
  };
}

/** Makes a responder with the upstreams of the settings. `bound`: our own addresses, which must not be upstreams. */
export function answeringFrom(
  zone: Zone,
  { upstreams, words }: Pick<WorkerSettings, 'upstreams' | 'words'>,
  bound: () => DnsAddress[],
): Respond {
  const all = createUpstreamSource(upstreams, bound);
  const site = createForwarder(() => all().filter(isAtSite));
  return createResponder(zone, createForwarder(all), site, (outcome) => countOutcome(words, outcome));
}
