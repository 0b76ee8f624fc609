/** The API of DNS zones, in which shoal keeps the records of domains. */

export interface DnsZoneRoutes {
  /** Lists the zones with their names and addresses, as the last check of each zone has found them. */
  'GET /zones': { out: DnsZoneInfo[] };
  /** Tries a key by writing and deleting one TXT record, and stores it. Takes up to a minute. */
  'POST /zones': { body: NewDnsZone; out: { zone: string; notes: string[] } };
  /** Forgets the key of a zone. All records stay. */
  'DELETE /zones/:zone': { out: { removed: string } };
  /**
   * Lets shoal take over a name that has other records. Without `replace` it only shows these records;
   * `replace` must list them as shown.
   */
  'POST /domains/:name/take': { body: { replace?: string[] }; out: DnsTakeoverResult };
}

export interface NewDnsZone {
  zone: string;
  provider: 'cloudflare' | 'rfc2136';
  /** the text of the file with the API token or the TSIG key */
  key: string;
  /** `HOST[:PORT]` of the primary name server, or another address of Cloudflare's API */
  server?: string;
  /** seconds; default: 60 */
  ttl?: number;
  /** shoal writes only the CA's challenges */
  isCertificatesOnly?: boolean;
  /** no public name server has the zone */
  isPrivate?: boolean;
}

export interface DnsTakeoverResult {
  name: string;
  /** records such as `A 203.0.113.7` */
  before: string[];
  after: string[];
  isTaken: boolean;
}

export interface DnsZoneInfo {
  name: string;
  /** null: the answering host has no key for the zone */
  provider: NewDnsZone['provider'] | null;
  isCertificatesOnly: boolean;
  names: ({ name: string } & DnsRecordStatus)[];
  /**
   * all hosts that could serve. `whyOut`: why DNS does not list the host, or null if it does; `cachedMs`: how
   * long resolvers may still list it, or null while DNS does
   */
  hosts: { name: string; addresses: string[]; whyOut: string | null; cachedMs: number | null }[];
  /** the host that looks after the records */
  by: string | null;
  faults: string[];
  notes: string[];
}

export interface DnsRecordStatus {
  /**
   * own: shoal keeps its records; wildcard: shoal's wildcard answers it; foreign: shoal leaves it alone;
   * empty: no host can be named yet
   */
  state: 'unchecked' | 'empty' | 'own' | 'wildcard' | 'foreign';
  /** addresses, or the target of a CNAME */
  pointsTo: string[];
}
