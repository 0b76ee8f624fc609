/** Shows an operator what the mesh answers for a name, and where the addresses of its service lead. */
import { parseIpv4 } from '../../base/addresses/subnet.ts';
import type { DnsAnswer, ServiceAddresses } from '../../base/contract/names.ts';
import { clientAt } from './client.ts';
import { answeredLeads } from './endpoint.ts';
import { type Lead, leadOf } from './leads.ts';
import { type Found, find, serviceAt } from './lookup.ts';
import { lowerCase, relativeTo } from './name.ts';
import { TTL_SECONDS } from './record.ts';
import { setFor } from './sets.ts';
import { RECORD_TYPES, typeOfName } from './types/index.ts';
import type { Zone } from './zone.ts';
import type { ZoneService } from './zone-view.ts';

/**
 * A name without the domain, a final dot or `.arpa` is taken as relative to the domain, and an IP address as its reverse name. `type` is
 * `A`, `SRV` and so on, or `ANY` for all types.
 */
export function explain(zone: Zone, name: string, type: string, address: string): DnsAnswer {
  if (parseIpv4(name) !== undefined) return explainAddress(zone, name, address);
  const client = clientAt(zone, address);
  const full = absoluteName(zone, lowerCase(name));
  const found = find(zone, full, client);
  const answer = { name: full, type: type.toUpperCase(), status: statusOf(found) };
  if (found.kind !== 'owner') return { ...answer, answers: [] };
  const types =
    answer.type === 'ANY' ? RECORD_TYPES : [typeOfName(type)].filter((known) => known !== undefined);
  const answers = types.flatMap((known) =>
    setFor(zone, found.owner, known, client).records.map(({ text }) => ({
      name: full,
      type: known.name,
      ttl: TTL_SECONDS,
      data: text,
    })),
  );
  const { subject } = found.owner;
  const isOfService = subject.kind === 'service' && !subject.isOfTasks && ['A', 'ANY'].includes(answer.type);
  if (!isOfService || zone.flat.size === 0) return { ...answer, answers };
  const { service } = subject.entry;
  return { ...answer, answers, service: described(service, answeredLeads(zone, service)) };
}

function explainAddress(zone: Zone, asked: string, address: string): DnsAnswer {
  const answer = explain(zone, `${asked.split('.').reverse().join('.')}.in-addr.arpa`, 'PTR', address);
  const service = serviceAt(zone, asked)?.service;
  return service ? { ...answer, service: described(service, [leadOf(service, asked)]) } : answer;
}

const described = (service: ZoneService, leads: readonly Lead[]): ServiceAddresses => ({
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

function absoluteName(zone: Zone, name: string): string {
  if (name.endsWith('.')) return name.slice(0, -1);
  return relativeTo(zone.domain, name) !== undefined || name.endsWith('.arpa')
    ? name
    : `${name}.${zone.domain}`;
}

function statusOf(found: Found): DnsAnswer['status'] {
  if (found.kind === 'unloaded') return 'SERVFAIL';
  return ['missing', 'outside', 'site'].includes(found.kind) ? 'NXDOMAIN' : 'NOERROR';
}
