/** Answers a packet of any socket, from the zone or by the forwarder. */

import { isLoopback } from '../../../protocol/model/services/options/dns.ts';
import { answerDnsQuery, type Transport } from '../../../protocol/network/dns/answer.ts';
import { planSearchDomains } from '../../../protocol/network/dns/search.ts';
import { MAX_DNS_TCP_BYTES, RCODE, setRcode, truncatedReply } from '../../../protocol/network/dns/wire.ts';
import type { MeshZone } from '../../../protocol/network/dns/zone.ts';
import { countDnsQuery, type DnsMetricOutcome } from './counters.ts';
import { createDnsForwarder, type DnsForwarder } from './forward.ts';
import type { DnsAddress, DnsWorkerSettings } from './messages.ts';
import { createDnsRateLimiter } from './rate-limit.ts';
import { type ForwardQuery, trySearchDomains } from './search.ts';
import { isPrivateResolver, type ResolverConfig, resolverConfigReader } from './upstreams.ts';

/** Sends the reply. True: the reply is still being sent, so its buffer must not be reused yet. */
type Send = (reply: Uint8Array) => boolean;

/** Answers one packet. The packet is valid until this returns. */
export type DnsResponder = (packet: Buffer, transport: Transport, client: string, send: Send) => void;

/** The forwarders and search domains for names outside the mesh. */
export interface ExternalDns {
  /** asks any upstream */
  world: DnsForwarder;
  /** asks the upstreams that may know private names */
  site: DnsForwarder;
  /**
   * like `site`, but without upstreams on this host: a local client may be such an upstream, and would get
   * its own query back
   */
  siteBeyondHost: DnsForwarder;
  searchDomains(): readonly string[];
}

/** Makes the responder. `count` gets the outcome of each packet. */
export function createDnsResponder(
  zone: MeshZone,
  outside: ExternalDns,
  count: (outcome: DnsMetricOutcome) => void = () => {},
): DnsResponder {
  let out = Buffer.alloc(MAX_DNS_TCP_BYTES);
  const admit = createDnsRateLimiter(() => performance.now());
  return (packet, transport, client, send) => {
    zone.recursive = outside.world.available();
    // A number below 2^30 is an integer for V8, which is faster.
    const rotation = Math.floor(Math.random() * 2 ** 30);
    const { verdict, length, limit, isOfMesh, resolvers } = answerDnsQuery(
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
    const isOfSite = verdict === 'forwardToSite';
    const isAvailable =
      verdict !== 'reply' && forwarderFor(outside, client, resolvers, isOfSite) !== undefined;
    // Refuse instead of saying that the name does not exist: this host's own programs then ask the next
    // server of resolv.conf.
    if (isOfSite && !isAvailable && isLoopback(client)) setRcode(reply, RCODE.REFUSED);
    const search =
      verdict === 'reply'
        ? undefined
        : planSearchDomains(zone, packet, client, reply, outside.searchDomains());
    if (!isAvailable && !search?.names.length) {
      count('reply');
      if (send(treatment === 'truncate' ? truncatedReply(reply) : reply))
        out = Buffer.alloc(MAX_DNS_TCP_BYTES);
      return;
    }
    count('forward');
    const forward: ForwardQuery = async (asked, isPrivate, most) =>
      forwarderFor(outside, client, resolvers, isPrivate)?.forward(asked, client, most, resolvers) ?? asked;
    const refusal = Buffer.from(reply);
    void (
      search ? trySearchDomains(search, refusal, limit, forward) : forward(refusal, isOfSite, limit)
    ).then(send);
  };
}

/** Chooses the forwarder for a query. Returns undefined if no resolver may be asked for this name. */
function forwarderFor(
  { world, site, siteBeyondHost }: ExternalDns,
  client: string,
  resolvers: readonly string[] | undefined,
  isOfSite: boolean,
): DnsForwarder | undefined {
  // The operator has chosen a service's own resolvers, so these may know private names too.
  if (resolvers) return world;
  const ofSite = isLoopback(client) ? siteBeyondHost : site;
  const forwarder = isOfSite ? ofSite : world;
  return forwarder.available() ? forwarder : undefined;
}

/**
 * Makes a responder with the upstreams of the settings. `bound`: our own addresses, which must not be
 * upstreams.
 */
export function dnsResponderFromSettings(
  zone: MeshZone,
  { upstreams, words }: Pick<DnsWorkerSettings, 'upstreams' | 'words'>,
  bound: () => DnsAddress[],
): DnsResponder {
  const outside = createExternalDns(resolverConfigReader(upstreams, bound));
  return createDnsResponder(zone, outside, (outcome) => countDnsQuery(words, outcome));
}

export function createExternalDns(resolving: () => ResolverConfig): ExternalDns {
  const atSite = () => resolving().upstreams.filter(isPrivateResolver);
  return {
    world: createDnsForwarder(() => resolving().upstreams),
    site: createDnsForwarder(atSite),
    siteBeyondHost: createDnsForwarder(() => atSite().filter(({ address }) => !isLoopback(address))),
    searchDomains: () => resolving().searchDomains,
  };
}
