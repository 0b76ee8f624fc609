/** Replaces the records of a name that is not this mesh's, for `shoal domains zone take` (rule E12). */
import type { DnsTakeoverResult } from '../../../../protocol/base/contract/zones.ts';
import type { State } from '../../../../protocol/base/state.ts';
import { dnsFitnessByAddress } from '../../../../protocol/network/domains/zones/hosts.ts';
import { isCloudflareProxied } from '../../../../protocol/network/domains/zones/plan.ts';
import {
  addressRecord,
  type DnsRecord,
  ownershipRecord,
  wildcardOver,
} from '../../../../protocol/network/domains/zones/records.ts';
import {
  domainsInZone,
  publicZoneMemory,
  publicZoneOf,
  unsealedZoneOf,
} from '../../../../protocol/network/domains/zones/zone.ts';
import type { Core } from '../../../loop/core.ts';
import { lookUpNameOwnership, openDnsProvider } from './provider.ts';

const lineOf = ({ type, value }: DnsRecord): string => `${type} ${value}`;
const without = (all: DnsRecord[], others: DnsRecord[]): DnsRecord[] =>
  all.filter((one) => !others.some((other) => lineOf(other) === lineOf(one)));

function targetOf(state: State, name: string) {
  const [zone, open] = [publicZoneOf(state, name), unsealedZoneOf(state, name)];
  if (!zone)
    throw new Error(
      `${name} is not in any DNS zone that shoal manages: add its zone with \`shoal domain zone add\``,
    );
  if (!open)
    throw new Error(`this host has no key for the zone ${zone.name}: run the command on an operator host`);
  const memory = publicZoneMemory(state, zone);
  if (!memory)
    throw new Error(
      `the zone ${zone.name} is only for certificates: add it again without --certificates-only`,
    );
  if (!domainsInZone(state, zone).includes(name))
    throw new Error(`no service has the domain ${name}: run \`shoal domain add\` first`);
  const fitness = dnsFitnessByAddress(state);
  const addresses = memory.addresses
    .filter(
      ({ address, answers, isBelieved }) =>
        (answers || isBelieved) && ['steady', 'fresh'].includes(fitness.get(address) ?? ''),
    )
    .map(({ address }) => address);
  if (addresses.length === 0)
    throw new Error('no host can be published in DNS yet: `shoal domain zone ls` says why');
  return { zone: open, addresses: addresses.sort(), mesh: state.identity.mesh };
}

/**
 * `shown`: the records that the operator has agreed to lose. Without it, nothing is changed. Throws a
 * one-line error.
 */
export async function takeOverDnsRecords(
  { loop }: Core,
  name: string,
  shown: string[] | undefined,
): Promise<DnsTakeoverResult> {
  const { zone, addresses, mesh } = loop.read((state) => targetOf(state, name));
  const provider = await openDnsProvider(zone);
  const found = await lookUpNameOwnership(provider, name);
  if (found.records.some(({ type }) => type === 'NS'))
    throw new Error(`${name} is delegated to other name servers: add that zone`);
  const sibling = wildcardOver(name);
  if (found.isOfWildcard && (await lookUpNameOwnership(provider, sibling)).isOfWildcard)
    throw new Error(
      `adding records for ${name} would stop the existing wildcard record from matching ${sibling.slice(2)}: first give ${sibling.slice(2)} a record of its own`,
    );
  const held = found.isOfWildcard ? [] : [...found.records, ...found.marks];
  const isProxied = loop.read((state) => isCloudflareProxied(state, name, found));
  const wanted = [
    ...addresses.map((address) => addressRecord(name, address, isProxied)),
    ownershipRecord(name, mesh),
  ];
  const before = [...found.records, ...found.marks].map(lineOf).sort();
  if (shown && `${shown}` !== `${before}`)
    throw new Error(`the records of ${name} have changed in the meantime: run this again`);
  const change = { add: without(wanted, held), remove: without(held, wanted) };
  if (shown && change.add.length + change.remove.length > 0) await provider.change(change);
  return { name, before, after: wanted.map(lineOf), isTaken: shown !== undefined };
}
