/** Shows an operator what the mesh answers for a name, and where the addresses of its service lead. */
import { parseIpv4 } from '../../base/addresses/subnet.ts';
import type { DnsAnswer, ServiceAddresses } from '../../base/contract/names.ts';
import { dnsClientAt } from './client.ts';
import { answeredVips } from './endpoint.ts';
import { lookUpName, type NameLookup, serviceAtVip } from './lookup.ts';
import { lowerCase, relativeDnsName } from './name.ts';
import { DNS_TTL_SECONDS } from './record.ts';
import { recordSetFor } from './sets.ts';
import { DNS_RECORD_TYPES, recordTypeByName } from './types/index.ts';
import { type VipTarget, vipTargetOf } from './vips.ts';
import type { MeshZone } from './zone.ts';
import type { ZoneService } from './zone-view.ts';

/**
 * A name without the domain, a final dot or `.arpa` is taken as relative to the domain, and an IP address as
 * its reverse name. `type` is `A`, `SRV` and so on, or `ANY` for all types.
 */
export function explainDns(zone: MeshZone, name: string, type: string, address: string): DnsAnswer {
  if (parseIpv4(name) !== undefined) return explainAddress(zone, name, address);
  const client = dnsClientAt(zone, address);
  const full = absoluteName(zone, lowerCase(name));
  const found = lookUpName(zone, full, client);
  const answer = { name: full, type: type.toUpperCase(), status: statusOf(found) };
  if (found.kind !== 'owner') return { ...answer, answers: [] };
  const types =
    answer.type === 'ANY'
      ? DNS_RECORD_TYPES
      : [recordTypeByName(type)].filter((known) => known !== undefined);
  const answers = types.flatMap((known) =>
    recordSetFor(zone, found.owner, known, client).records.map(({ text }) => ({
      name: full,
      type: known.name,
      ttl: DNS_TTL_SECONDS,
      data: text,
    })),
  );
  const { subject } = found.owner;
  const isOfService = subject.kind === 'service' && !subject.isOfTasks && ['A', 'ANY'].includes(answer.type);
  if (!isOfService || zone.flat.size === 0) return { ...answer, answers };
  const { service } = subject.entry;
  return { ...answer, answers, service: described(service, answeredVips(zone, service)) };
}

function explainAddress(zone: MeshZone, asked: string, address: string): DnsAnswer {
  const answer = explainDns(zone, `${asked.split('.').reverse().join('.')}.in-addr.arpa`, 'PTR', address);
  const service = serviceAtVip(zone, asked)?.service;
  return service ? { ...answer, service: described(service, [vipTargetOf(service, asked)]) } : answer;
}

const described = (service: ZoneService, leads: readonly VipTarget[]): ServiceAddresses => ({
  name: service.fullName,
  addresses: leads.map(({ address, slot, tasks }) => ({
    address,
    replica: slot,
    tasks: tasks.map((task) => ({
      name: `${service.fullName}.${task.slot}`,
      host: task.hostName,
      address: task.containerAddress ?? '',
      isStarting: service.starting?.includes(task) ?? false,
    })),
  })),
});

function absoluteName(zone: MeshZone, name: string): string {
  if (name.endsWith('.')) return name.slice(0, -1);
  return relativeDnsName(zone.domain, name) !== undefined || name.endsWith('.arpa')
    ? name
    : `${name}.${zone.domain}`;
}

function statusOf(found: NameLookup): DnsAnswer['status'] {
  if (found.kind === 'unloaded') return 'SERVFAIL';
  return ['missing', 'outside', 'site'].includes(found.kind) ? 'NXDOMAIN' : 'NOERROR';
}
