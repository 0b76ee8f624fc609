/**
 * Compares the records of a zone with its hosts and domains, and gives the changes and the new memory
 * (rules E12, E13).
 */

import { isWildcardDomain } from '../../../base/formats/route.ts';
import type { State } from '../../../base/state.ts';
import { hostState, presentHosts } from '../../../membership/verdict/view.ts';
import { mayDnsPointAt } from '../access/console.ts';
import { domainSettings } from '../documents.ts';
import { consoleRoute } from '../routes.ts';
import { judgePublicAddresses, type PublicIpEvidence, type PublicIpVerdict } from './addresses.ts';
import { areAddressesPublicAt, isNestedSubdomain } from './deep-names.ts';
import {
  addressRecord,
  type DnsChange,
  hasOwnershipMark,
  ownershipRecord,
  type RecordsAndOwnership,
} from './records.ts';
import {
  domainsInZone,
  MAX_ZONE_NAMES,
  type PublicNameMemory,
  type PublicZone,
  type PublicZoneMemory,
} from './zone.ts';

const UNUSED_MS = 3_600_000;

export interface PublicZonePlan {
  memory: PublicZoneMemory;
  changes: DnsChange[];
  /** the addresses that no name has after these changes */
  leaving: string[];
  verdicts: PublicIpVerdict[];
}

const covers = (wildcard: string, name: string): boolean =>
  isWildcardDomain(wildcard) && name !== wildcard && name.endsWith(wildcard.slice(1));
const valuesOf = ({ records }: RecordsAndOwnership): string[] => records.map(({ value }) => value).sort();

/** Lists the names to read: those with shoal's records first, then wildcards. */
export function publicNamesToRead(state: State, zone: PublicZone, memory: PublicZoneMemory | null): string[] {
  const own = (memory?.names ?? []).filter((one) => one.state === 'own').map(({ name }) => name);
  const used = domainsInZone(state, zone).sort(
    (a, b) => Number(isWildcardDomain(b)) - Number(isWildcardDomain(a)),
  );
  return [...new Set([...own, ...used])].slice(0, MAX_ZONE_NAMES);
}

function stateOf(
  mesh: string,
  all: ReadonlyMap<string, RecordsAndOwnership>,
  name: string,
): PublicNameMemory['state'] {
  const found = all.get(name)!;
  if (found.records.some(({ type }) => type !== 'A' && type !== 'AAAA')) return 'foreign';
  if (found.marks.length > 0 && !found.isOfWildcard) return hasOwnershipMark(found, mesh) ? 'own' : 'foreign';
  const above = [...all].filter(([other]) => covers(other, name));
  // A wildcard that is about to get its records will answer the name.
  if (found.records.length === 0 && !found.isOfWildcard)
    return above.some(([, one]) => one.records.length + one.marks.length === 0) ? 'wildcard' : 'empty';
  const isOfOwn = above.some(
    ([, one]) => hasOwnershipMark(one, mesh) && `${valuesOf(one)}` === `${valuesOf(found)}`,
  );
  if (!found.isOfWildcard || !isOfOwn) return 'foreign';
  return isWildcardDomain(name) ? 'empty' : 'wildcard';
}

/** One proxied record puts the whole name behind Cloudflare's proxy. */
const showsAddresses = ({ records }: RecordsAndOwnership): boolean =>
  records.length > 0 && records.every(({ isProxied }) => !isProxied);

/**
 * A deep name may have no certificate at the proxy, but only goes round it if that gives nothing away.
 * `areAddressesPublic`: another name of the zone shows the hosts' addresses.
 */
export function isCloudflareProxied(
  state: State,
  name: string,
  found: RecordsAndOwnership,
  areAddressesPublic = areAddressesPublicAt(state, name),
): boolean {
  const wasProxied = found.records.some(({ isProxied }) => isProxied);
  if (isNestedSubdomain(state, name) && (areAddressesPublic || showsAddresses(found)))
    return wasProxied && !found.isOfWildcard;
  return wasProxied || domainSettings(state).trustedProxies.includes('cloudflare');
}

function changeOf(
  state: State,
  entry: PublicNameMemory,
  found: RecordsAndOwnership,
  all: readonly PublicIpVerdict[],
  areAddressesPublic: boolean,
): DnsChange {
  const { name, unusedSince } = entry;
  const verdicts = all.map((one) =>
    mayDnsPointAt(state, name, one.memory.address) ? one : { ...one, is: 'remove' },
  );
  const verdictOn = (value: string) => verdicts.find(({ memory }) => memory.address === value)?.is;
  const records = entry.state === 'own' ? found.records : [];
  // A missing host may have given the name to a service.
  const isWhole = presentHosts(state).every((host) => hostState(state, host) !== 'failed');
  if (unusedSince !== null && state.wall - unusedSince >= UNUSED_MS && isWhole)
    return { add: [], remove: [...records.filter(({ value }) => verdictOn(value)), ...found.marks] };
  const isProxied = isCloudflareProxied(state, name, found, areAddressesPublic);
  const add = verdicts
    .filter(({ is, memory }) => is === 'add' && !records.some(({ value }) => value === memory.address))
    .map(({ memory }) => addressRecord(name, memory.address, isProxied));
  if (entry.state === 'empty')
    return { add: add.length > 0 ? [...add, ownershipRecord(name, state.identity.mesh)] : [], remove: [] };
  const { gone = [], kept = [] } = Object.groupBy(records, ({ value }) =>
    verdictOn(value) === 'remove' ? 'gone' : 'kept',
  );
  // Many clients have only IPv4, so the last A record stays beside AAAA records too.
  const left = [...kept, ...add];
  const isLast = ({ type }: { type: string }): boolean =>
    !left.some((one) => one.type === 'A' || one.type === type);
  return { add, remove: gone.filter((one) => !isLast(one)) };
}

export function planPublicZone(
  state: State,
  zone: PublicZone,
  before: PublicZoneMemory,
  found: ReadonlyMap<string, RecordsAndOwnership>,
  evidence: Pick<PublicIpEvidence, 'reached' | 'silentSince'>,
): PublicZonePlan {
  const [used, at] = [domainsInZone(state, zone), Math.floor(state.wall)];
  const all = [...found].flatMap(([name, one]) => {
    const usual = stateOf(state.identity.mesh, found, name);
    const is = usual === 'wildcard' && name === consoleRoute(state)?.domain ? 'empty' : usual;
    const isUsed = used.includes(name) || (is === 'own' && used.some((other) => covers(name, other)));
    const unusedSince = isUsed ? null : (before.names.find((old) => old.name === name)?.unusedSince ?? at);
    const entry: PublicNameMemory = { name, state: is, others: [], unusedSince };
    return isUsed || is === 'own' ? { entry, found: one } : [];
  });
  const own = all.filter(({ entry }) => entry.state === 'own').flatMap((one) => one.found.records);
  const inDns = new Set(own.map(({ value }) => value));
  const verdicts = judgePublicAddresses(state, { ...evidence, remembered: before.addresses, inDns });
  const areAddressesPublic = all.some((one) => one.entry.state === 'own' && showsAddresses(one.found));
  const changes = all
    .filter(({ entry }) => entry.state === 'own' || entry.state === 'empty')
    .map((one) => changeOf(state, one.entry, one.found, verdicts, areAddressesPublic))
    .filter(({ add, remove }) => add.length + remove.length > 0);
  const removed = new Set(changes.flatMap(({ remove }) => remove));
  const leaving = verdicts
    .filter(({ is, memory }) => is === 'remove' && inDns.has(memory.address))
    .map(({ memory }) => memory.address)
    .filter((address) => own.every((one) => one.value !== address || removed.has(one)));
  const addresses = verdicts.map(({ memory }) => ({
    ...memory,
    outSince: inDns.has(memory.address) ? null : (memory.outSince ?? at),
  }));
  const names = all.map(({ entry, found: one }) => {
    const isOther = (value: string): boolean =>
      entry.state === 'foreign' || !addresses.some(({ address }) => address === value);
    return { ...entry, others: valuesOf(one).filter(isOther).slice(0, 3) };
  });
  const shown = areAddressesPublic && zone.settings?.provider === 'cloudflare' && { areAddressesPublic };
  return { memory: { ...before, names, addresses, ...shown }, changes, leaving, verdicts };
}
