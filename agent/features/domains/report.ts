/** Describes the domains: joins what the rows, the proxies of all hosts and DNS say. */

import type { DomainInfo } from '../../../protocol/base/contract/domains.ts';
import type { KnownDomain } from '../../../protocol/base/contract/state.ts';
import { RUNS_PROXY_LABEL } from '../../../protocol/base/formats/labels.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import type { State } from '../../../protocol/base/state.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { hasProxy, isProxyTurnedOff } from '../../../protocol/membership/verdict/proxies.ts';
import {
  displayedAddress,
  hostArgument,
  hostName,
  hostState,
  knownHosts,
} from '../../../protocol/membership/verdict/view.ts';
import { challengeWaitFaults } from '../../../protocol/network/domains/challenges.ts';
import { domainSettings } from '../../../protocol/network/domains/documents.ts';
import { entrancesDownFault } from '../../../protocol/network/domains/entrances.ts';
import { formerAddresses } from '../../../protocol/network/domains/retired.ts';
import { domainsOf } from '../../../protocol/network/domains/routes.ts';
import { trustedProxyRanges } from '../../../protocol/network/domains/trusted.ts';
import {
  outdatedProxyHosts,
  proxyHosts,
  publicAddressesOf,
} from '../../../protocol/network/domains/zones/hosts.ts';
import { listAddressHealth } from '../../../protocol/views/problems/address-health.ts';
import { listDomains } from '../../../protocol/views/queries/domains.ts';
import { domainReadiness } from '../../../protocol/views/release/front-page.ts';
import type { Core } from '../../loop/core.ts';
import type { DomainsRuntime } from './open.ts';
import { checkDomainDns, type DomainCheckContext } from './public-dns.ts';

export async function reportDomains({
  loop,
  domains,
}: Core & { domains: DomainsRuntime }): Promise<DomainInfo[]> {
  const known = loop.read(listDomains);
  if (known.length === 0) return [];
  const standings = loop.read((state) => domainsOf(state).map((one) => domainReadiness(state, one)));
  const health = loop.read(listAddressHealth);
  const around = loop.read(surroundingsOf);
  const published = loop.read((state) => proxyHosts(state).flatMap((host) => publicAddressesOf(state, host)));
  const [asked, ...found] = await Promise.all([
    domains.proxies(),
    ...known.map((domain) => lookUp(domain, around, published)),
  ]);
  const proxies = asked
    .map((one) => ({
      host: loop.read((state) => hostName(state, one.host)),
      ...('answer' in one ? one.answer : { fault: null, image: undefined, sites: [] }),
      silence: 'reason' in one ? one.reason : null,
    }))
    .sort((a, b) => a.host.localeCompare(b.host));
  const ofProxies = proxies.flatMap(({ host, fault, silence }) =>
    fault || silence ? `proxy of ${host}: ${fault ?? `not checked (${silence})`}` : [],
  );
  if (proxies.length === 0)
    ofProxies.push(
      `no live host runs a proxy: remove the label ${RUNS_PROXY_LABEL}=false from at least one host`,
    );
  const ofImages = [...loop.read(turnNotes), ...imageNotes(proxies, loop.read(domainSettings).image)];
  const isCutOff = loop.read(entrancesDownFault) !== null;
  return known.map(({ isStuck, ...domain }, at) => {
    const serving = proxies.filter(({ sites }) =>
      sites.some(({ name, isServed }) => name === domain.name && isServed),
    );
    const isBehind = ({ sites }: (typeof proxies)[number]): boolean =>
      sites.some(
        ({ name, serial }) => name === domain.name && serial && serial !== domain.certificate?.serial,
      );
    const isAwaited = proxies.some(
      (proxy) => proxy.fault === null && (!serving.includes(proxy) || isBehind(proxy)),
    );
    const lacksRecords =
      ['unchecked', 'empty'].includes(domain.records?.state ?? '') && domain.records?.pointsTo.length === 0;
    const hasFailed =
      isStuck || isCutOff || (lacksRecords && published.length === 0) || (!isAwaited && serving.length === 0);
    const isServed = !hasFailed && !isAwaited && !lacksRecords;
    const state = hasFailed || found[at]?.isAbandoned ? 'failed' : isServed ? standings[at]! : 'waiting';
    const { addresses = [], faults = [], notes = [], failsHttps } = found[at] ?? {};
    const ofOrder = loop.read((now) => challengeWaitFaults(now, domain.name, asked));
    const hasOwnRecords = domain.records && !['foreign', 'unchecked'].includes(domain.records.state);
    const pointsHere = found[at]?.pointsHere || hasOwnRecords;
    const hosts = serving.map(({ host }) => host);
    return {
      ...domain,
      state,
      health: health.filter(({ type, name }) => type === 'domain' && name.split('/')[0] === domain.name),
      isServed,
      hosts,
      addresses,
      ...(pointsHere && { pointsHere }),
      ...(failsHttps && { failsHttps }),
      faults: [...new Set([...faults, ...domain.faults]), ...ofOrder, ...ofProxies],
      notes: [...(domain.notes ?? []), ...notes, ...ofImages],
    };
  });
}

/** A look-up before shoal has written the records of a name would make resolvers remember "no such name". */
async function lookUp(domain: KnownDomain, around: DomainCheckContext, published: string[]) {
  if (!domain.records || domain.records.state === 'foreign') return checkDomainDns(domain, around);
  if (domain.records.pointsTo.length === 0) return undefined;
  const found = await checkDomainDns(domain, {
    ...around,
    hosts: new Map(published.map((one) => [one, null])),
  });
  const notes = [
    'the DNS zone has a record for the domain, but the DNS server of this host does not resolve it yet',
  ];
  return found.addresses.length > 0 ? found : { ...found, faults: [], notes };
}

function turnNotes(state: State): string[] {
  const names = outdatedProxyHosts(state).map((host) => hostName(state, host));
  return names.length > 0
    ? [
        `the proxies are being updated to ${domainSettings(state).image} one at a time; still to come: ${names.join(', ')}`,
      ]
    : [];
}

/** Names the proxies that keep their image, since their hosts do not have the new default yet (rule E9). */
const imageNotes = (
  proxies: readonly { host: string; image: string | undefined }[],
  wanted: string,
): string[] =>
  [...Map.groupBy(proxies, ({ image }) => image)]
    .filter(([image]) => image !== undefined && image !== wanted)
    .map(
      ([image, all]) =>
        `${image} keeps running on ${all.map(({ host }) => host).join(', ')}, until ${wanted} can be pulled there`,
    );

function surroundingsOf(state: State): DomainCheckContext {
  const hosts = new Map<string, string | null>();
  for (const host of knownHosts(state)) {
    const address = displayedAddress(state, host)?.address ?? '';
    // A new host may have the address of a host that is gone.
    if (hosts.get(address) !== null) hosts.set(address, whyNotServing(state, host));
  }
  const trusted = trustedProxyRanges(domainSettings(state).trustedProxies);
  return { mesh: state.identity.mesh, trusted, hosts, former: formerAddresses(state) };
}

function whyNotServing(state: State, host: HostId): string | null {
  const [name, verdict] = [hostName(state, host), hostState(state, host)];
  if (verdict === 'failed' || verdict === 'left')
    return `${name} has ${verdict}: remove that record if the host is not coming back`;
  if (hasProxy(state, host)) return null;
  if (isProxyTurnedOff(state, host))
    return `${name} has the label ${RUNS_PROXY_LABEL}=false: remove that record`;
  const allow = shoalCommand('host', 'label', hostArgument(state, host), `${RUNS_PROXY_LABEL}=true`);
  return `${name} is a worker, and runs no proxy: remove that record, or give it the keys of all domains with \`${allow}\``;
}
