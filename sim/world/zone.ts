/** A DNS provider in memory, and the public paths between hosts, for the duty `public-dns`. */

import type { HostId } from '../../protocol/base/identity.ts';
import type { ActionOutcome } from '../../protocol/control/duties/duty.ts';
import type { PublicDnsAction, PublicDnsResult } from '../../protocol/control/duties/types/public-dns.ts';
import { type DnsRecord, resolveFromRecords } from '../../protocol/network/domains/zones/records.ts';
import type { Host } from '../machine/host.ts';

export interface SimulatedZone {
  records: DnsRecord[];
  /** calls that have changed a name, and calls that have read the zone */
  writes: number;
  reads: number;
  /** a name that the key may not change */
  locked?: string;
  /** true if a proxy of the mesh answers that host at the address */
  reaches(from: HostId, address: string): boolean;
}

const isSame = (a: DnsRecord, b: DnsRecord): boolean => a.name === b.name && a.value === b.value;

export const actOnZone =
  (zone: SimulatedZone) =>
  (
    host: Host,
    { zone: { name }, changes, queries, probes }: PublicDnsAction,
  ): ActionOutcome<PublicDnsResult> => {
    if (host.world.outside.offline.has(host)) return { ok: false, error: 'connection refused' };
    const allowed = changes.filter(({ add, remove }) => [...add, ...remove][0]?.name !== zone.locked);
    const refusal = allowed.length < changes.length ? 'REFUSED' : undefined;
    for (const { add, remove } of allowed) {
      zone.records = [
        ...zone.records.filter((one) => ![...remove, ...add].some((other) => isSame(one, other))),
        ...add,
      ];
      zone.writes++;
    }
    zone.reads++;
    const reached = probes.flatMap(({ host: by, addresses }) =>
      addresses.filter((address) => zone.reaches(by, address)).map((address) => ({ by, address })),
    );
    const answers = queries.map(([, all]) =>
      all.map((query) => resolveFromRecords(name, zone.records, query)),
    );
    return { ok: true, result: { answers, reached, refusal } };
  };
