/** Describes the zones: where each name points, and why a host is left out. */

import type { DomainInfo } from '../../base/contract/domains.ts';
import type { DnsRecordStatus, DnsZoneInfo } from '../../base/contract/zones.ts';
import { PUBLIC_ADDRESS_LABEL } from '../../base/formats/labels.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { isoText } from '../../base/time.ts';
import { foreignDnsRecordsNote } from '../../base/words/zones.ts';
import { isShuttingDown } from '../../membership/verdict/shutdown.ts';
import { hostArgument, hostName } from '../../membership/verdict/view.ts';
import { mayDnsPointAt } from '../../network/domains/access/console.ts';
import { cloudflareDepthNotes } from '../../network/domains/zones/deep-names.ts';
import {
  type DnsFitness,
  dnsCacheLeftMs,
  hostDnsFitness,
  proxyHosts,
  publicAddressesOf,
} from '../../network/domains/zones/hosts.ts';
import {
  domainsInZone,
  MAX_ZONE_NAMES,
  type PublicZone,
  type PublicZoneMemory,
  publicZoneMemory,
  publicZoneOf,
  publicZones,
  zoneDutyStatus,
} from '../../network/domains/zones/zone.ts';

export const NO_PUBLIC_ADDRESS_FAULT = `no host has a public address: set one for each host with \`${shoalCommand('host', 'label', 'HOST', `${PUBLIC_ADDRESS_LABEL}=ADDRESS`)}\``;

const WHY_OUT: Partial<Record<DnsFitness, string>> = {
  doubted: 'it is not alive',
  broken: 'its proxy has a problem',
  lost: 'it has failed',
  renewing: 'it is replacing its proxy',
  drained: 'it is drained',
};

function whyOut(state: State, memory: PublicZoneMemory, host: HostId): string | null {
  const addresses = publicAddressesOf(state, host);
  if (addresses.length === 0)
    return `it has no public address; set one with \`${shoalCommand('host', 'label', hostArgument(state, host), `${PUBLIC_ADDRESS_LABEL}=ADDRESS`)}\``;
  if (dnsCacheLeftMs(state, memory, host) === null) return null;
  if (isShuttingDown(state, host)) return 'it is rebooting or shut down';
  const why = WHY_OUT[hostDnsFitness(state, host)];
  if (why) return why;
  const entry = memory.addresses.find(({ address }) => addresses.includes(address));
  if (!entry || memory.names.every((one) => one.state === 'foreign'))
    return 'no domain needs a record for it yet';
  if (!entry.answers && !entry.isBelieved)
    return `no proxy of this mesh answers on port 80 of ${entry.address}`;
  return entry.addAt > state.wall
    ? `it has failed twice within an hour, so it is not added again before ${isoText(entry.addAt).slice(11, 16)} UTC`
    : 'it must first be alive for 30 s';
}

const hostsOf = (state: State, memory: PublicZoneMemory): DnsZoneInfo['hosts'] =>
  proxyHosts(state)
    .map((host) => ({
      name: hostName(state, host),
      addresses: publicAddressesOf(state, host),
      whyOut: whyOut(state, memory, host),
      cachedMs: dnsCacheLeftMs(state, memory, host),
    }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));

function pointingOf(mesh: State, memory: PublicZoneMemory, name: string): DnsRecordStatus {
  const { state = 'unchecked', others = [] } = memory.names.find((one) => one.name === name) ?? {};
  const inDns = memory.addresses.flatMap(({ address, outSince }) =>
    outSince === null && mayDnsPointAt(mesh, name, address) ? address : [],
  );
  const own = state === 'own' || state === 'wildcard' ? inDns.sort() : [];
  return { state: state === 'wildcard' && own.length === 0 ? 'empty' : state, pointsTo: [...own, ...others] };
}

function zoneFaults(state: State, zone: PublicZone, memory: PublicZoneMemory | null): string[] {
  const error = memory && (zoneDutyStatus(state, zone)?.error ?? memory.refusal);
  const limits = zoneLimits(state, zone, memory);
  return error ? [`the zone ${zone.name} cannot be read or changed: ${error}`, ...limits] : limits;
}

/** Lists the faults of a zone that do not come from its provider. */
export const zoneLimitFaults = (state: State, name: string): string[] =>
  publicZones(state).flatMap((zone) =>
    zone.name === name ? zoneLimits(state, zone, publicZoneMemory(state, zone)) : [],
  );

function zoneLimits(state: State, zone: PublicZone, memory: PublicZoneMemory | null): string[] {
  return [
    memory &&
      memory.names.length >= MAX_ZONE_NAMES &&
      `shoal keeps at most ${MAX_ZONE_NAMES} names in the zone ${zone.name}: use a wildcard domain for further ones`,
    memory &&
      proxyHosts(state).every((host) => publicAddressesOf(state, host).length === 0) &&
      NO_PUBLIC_ADDRESS_FAULT,
  ].filter((line) => typeof line === 'string');
}

const believedNotes = ({ addresses }: PublicZoneMemory): string[] =>
  addresses.some(({ isBelieved, outSince }) => isBelieved && outSince === null)
    ? [
        'no host can reach the public addresses, which happens behind some NATs, so shoal uses the addresses in the host labels without checking them',
      ]
    : [];

export const listPublicZones = (state: State): DnsZoneInfo[] =>
  publicZones(state).map((zone) => {
    const memory = publicZoneMemory(state, zone);
    const names = memory
      ? domainsInZone(state, zone).map((name) => ({ name, ...pointingOf(state, memory, name) }))
      : [];
    const by = memory && zoneDutyStatus(state, zone)?.host;
    return {
      name: zone.name,
      provider: zone.settings?.provider ?? null,
      isCertificatesOnly: memory === null,
      names,
      hosts: memory ? hostsOf(state, memory) : [],
      by: by ? hostName(state, by) : null,
      faults: zoneFaults(state, zone, memory),
      notes: [
        ...names.filter((one) => one.state === 'foreign').map(({ name }) => foreignDnsRecordsNote(name)),
        ...(memory ? believedNotes(memory) : []),
      ],
    };
  });

/** Returns what the zone adds to the description of a domain. */
export function domainRecordsInfo(
  state: State,
  name: string,
): Pick<DomainInfo, 'records' | 'faults' | 'notes'> {
  const zone = publicZoneOf(state, name);
  const memory = zone && publicZoneMemory(state, zone);
  const faults = zone ? zoneFaults(state, zone, memory ?? null) : [];
  if (!memory) return { faults };
  const records = pointingOf(state, memory, name);
  const leftOut = hostsOf(state, memory).flatMap((host) =>
    host.whyOut ? `the DNS records do not point to ${host.name}: ${host.whyOut}` : [],
  );
  if (records.state === 'foreign') return { records, faults, notes: [foreignDnsRecordsNote(name)] };
  return {
    records,
    faults,
    notes: [...(records.state === 'unchecked' ? [] : leftOut), ...cloudflareDepthNotes(state, name)],
  };
}
