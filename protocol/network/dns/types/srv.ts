/** SRV (RFC 2782): port and task, for clients that can use any port. */
import { METRICS_PORT } from '../../../base/contract/names.ts';
import { mapServingTasks, type TaskEndpoint } from '../endpoint.ts';
import { encodeName, lowerCase } from '../name.ts';
import {
  agentDnsName,
  isPortNumber,
  portDnsLabels,
  type ServiceNameSubject,
  subjectTasks,
  taskDnsName,
} from '../owners.ts';
import type { DnsDistance, ZoneRecord } from '../record.ts';
import type { MeshZone } from '../zone.ts';
import type { ZoneHost, ZoneTask } from '../zone-view.ts';
import { addressBytes } from './a.ts';
import type { DnsRecordType } from './record-type.ts';

const PRIORITY = 0;
/** Equal for all and not zero, since clients hardly ever use a weight of zero. */
const WEIGHT = 1;
const TARGET_AT = 6;

export const srvRecordType: DnsRecordType = {
  code: 33,
  name: 'SRV',
  records(zone, subject, from, relation) {
    if (subject.kind === 'metrics')
      return [...zone.hosts.values()].flatMap((host) => agentRecord(zone, host));
    if (subject.kind !== 'port') return [];
    return mapServingTasks(zone, subject.entry.service, subjectTasks(subject, relation), from, (at, task) =>
      taskRecords(zone, subject, at, task),
    );
  },
};

const agentRecord = (zone: MeshZone, { name, alive, agentAddress }: ZoneHost): ZoneRecord[] =>
  alive && agentAddress
    ? record(zone, agentDnsName(`${lowerCase(name)}.hosts`), METRICS_PORT, agentAddress)
    : [];

/**
 * Makes the records of a task. The target is the task's own name, whose address suits the client as the port
 * does.
 */
function taskRecords(
  zone: MeshZone,
  subject: Extract<ServiceNameSubject, { kind: 'port' }>,
  at: TaskEndpoint,
  task: ZoneTask,
): ZoneRecord[] {
  const name = taskDnsName(subject.entry.service, task.slot);
  if (name === undefined) return [];
  const listed = task.ports.filter(
    (port) => port.protocol === subject.protocol && portDnsLabels(port).includes(subject.port),
  );
  const isUnpublished = listed.length === 0 && isPortNumber(subject.port);
  const ports = isUnpublished ? [{ target: Number(subject.port), published: 0 }] : listed;
  return ports
    .map((port) => at.portOf(port))
    .filter((port) => port > 0)
    .flatMap((port) => record(zone, name, port, at.address, at.distance));
}

/** Makes no record if the name is too long for DNS. */
function record(
  zone: MeshZone,
  name: string,
  port: number,
  address: string,
  distance?: DnsDistance,
): ZoneRecord[] {
  const target = encodeName(`${name}.${zone.domain}`);
  if (target === undefined) return [];
  // RFC 2782 forbids compressing the target, so it is written as bytes.
  const parts = [Uint8Array.of(0, PRIORITY, 0, WEIGHT, port >>> 8, port), target];
  const text = `${PRIORITY} ${WEIGHT} ${port} ${name}.${zone.domain}.`;
  return [{ parts, text, distance, glue: { at: TARGET_AT, addresses: addressBytes(address) } }];
}
