/**
 * Public DNS records: the queries that show who owns a name, and how a name server answers them (RFC 4592).
 */
import { isWildcardDomain } from '../../../base/formats/route.ts';

export interface PublicDnsQuery {
  name: string;
  type: 'A' | 'AAAA' | 'MX' | 'TXT';
}

export interface DnsRecord {
  name: string;
  /** `NS`: another zone has the name */
  type: string;
  value: string;
  /** only at Cloudflare */
  id?: string;
  isProxied?: boolean;
}

/** The changes of one name, which a provider makes all at once or not at all. */
export interface DnsChange {
  add: DnsRecord[];
  remove: DnsRecord[];
}

export interface RecordsAndOwnership {
  /** addresses, a CNAME or a delegation */
  records: DnsRecord[];
  /** the name does not exist, and these are the records of a wildcard above it */
  isOfWildcard: boolean;
  marks: DnsRecord[];
}

const MARK = 'shoal-mesh=';

/** Removes a leading `*.` from the name. */
export const withoutWildcard = (name: string): string => name.replace(/^\*\./, '');
export const isWithinDomain = (name: string, parent: string): boolean => `.${name}`.endsWith(`.${parent}`);
export const wildcardOver = (name: string): string => name.replace(/^[^.]+/, '*');

export const ownershipRecord = (name: string, mesh: string): DnsRecord => ({
  name: `${isWildcardDomain(name) ? '_shoal-wildcard' : '_shoal'}.${withoutWildcard(name)}`,
  type: 'TXT',
  value: MARK + mesh,
});

export const addressRecord = (name: string, value: string, isProxied: boolean): DnsRecord => ({
  name,
  type: value.includes(':') ? 'AAAA' : 'A',
  value,
  isProxied,
});

/** A name below `*.NAME` has an answer only if NAME does not exist, and a wildcard further up covers it. */
export const ownershipQueries = (name: string): PublicDnsQuery[] => [
  { name, type: 'A' },
  { name, type: 'AAAA' },
  { name: ownershipRecord(name, '').name, type: 'TXT' },
  ...(['A', 'AAAA', 'MX'] as const).map((type) => ({ name: `_.*.${withoutWildcard(name)}`, type })),
];

/** Reads the answers to `ownershipQueries`. */
export const readRecordsAndOwnership = ([
  four = [],
  six = [],
  texts = [],
  ...below
]: DnsRecord[][]): RecordsAndOwnership => ({
  records: [...four, ...six.filter(({ type }) => type === 'AAAA')],
  isOfWildcard: below.flat().some(({ type }) => type !== 'NS'),
  marks: texts.filter(({ type, value }) => type === 'TXT' && value.startsWith(MARK)),
});

export const hasOwnershipMark = ({ marks }: RecordsAndOwnership, mesh: string): boolean =>
  marks.length > 0 && marks.every(({ value }) => value === MARK + mesh);

/** Answers as a name server with these records would. */
export function resolveFromRecords(
  zone: string,
  all: readonly DnsRecord[],
  { name, type }: PublicDnsQuery,
): DnsRecord[] {
  const cut = all.filter((one) => one.type === 'NS' && one.name !== zone && isWithinDomain(name, one.name));
  if (cut.length > 0) return cut;
  let closest = name;
  while (closest.length > zone.length && !all.some((one) => isWithinDomain(one.name, closest)))
    closest = closest.slice(closest.indexOf('.') + 1);
  const source = closest === name ? name : `*.${closest}`;
  return all
    .filter((one) => one.name === source && [type, 'CNAME'].includes(one.type))
    .map((one) => ({ ...one, name }));
}
