/** SRV (RFC 2782): port and task, for clients that can use any port. */
import { METRICS_PORT } from '../../../base/contract/names.ts';
import { type Endpoint, pickServing } from '../endpoint.ts';
import { encodeName, lowerCase } from '../name.ts';
import { agentName, isPortNumber, portLabels, type ServiceSubject, taskName, tasksOf } from '../owners.ts';
import type { Distance, ZoneRecord } from '../record.ts';
import type { Zone } from '../zone.ts';
import type { ZoneHost, ZoneTask } from '../zone-view.ts';
import { addressBytes } from './a.ts';
import type { RecordType } from './record-type.ts';

const PRIORITY = 0;
/** Equal for all and not zero, since clients hardly ever use a weight of zero. */
const WEIGHT = 1;
const TARGET_AT = 6;

export const srv: RecordType = {
  code: 33,
  name: 'SRV',
  records(zone, subject, from, relation) {
    if (subject.kind === 'metrics')
      return [...zone.hosts.values()].flatMap((host) => agentRecord(zone, host));
    if (subject.kind !== 'port') return [];
    return pickServing(zone, subject.entry.service, tasksOf(subject, relation), from, (at, task) =>
      taskRecords(zone, subject, at, task),
    );
  },
};

const agentRecord = (zone: Zone, { name, alive, agentAddress }: ZoneHost): ZoneRecord[] =>
  alive && agentAddress
    ? record(zone, agentName(`${lowerCase(name)}.hosts`), METRICS_PORT, agentAddress)
    : [];

/** Makes the records of a task. The target is the task's own name, whose address suits the client as the port does. */
function taskRecords(
  zone: Zone,
  subject: Extract<ServiceSubject, { kind: 'port' }>,
  at: Endpoint,
  task: ZoneTask,
): ZoneRecord[] {
  const name = taskName(subject.entry.service, task.slot);
  if (name === undefined) return [];
  const listed = task.ports.filter(
    (port) => port.protocol === subject.protocol && portLabels(port).includes(subject.port),
  );
  const isUnpublished = listed.length === 0 && isPortNumber(subject.port);
  const ports = isUnpublished ? [{ target: Number(subject.port), published: 0 }] : listed;
  return ports
    .map((port) => at.portOf(port))
    .filter((port) => port > 0)
    .flatMap((port) => record(zone, name, port, at.address, at.distance));
}

/** Makes no record if the name is too long for DNS. */
function record(zone: Zone, name: string, port: number, address: string, distance?: Distance): ZoneRecord[] {
  const target = encodeName(`${name}.${zone.domain}`);
  if (target === undefined) return [];
  // RFC 2782 forbids compressing the target, so it is written as bytes.
  const parts = [Uint8Array.of(0, PRIORITY, 0, WEIGHT, port >>> 8, port), target];
  const text = `${PRIORITY} ${WEIGHT} ${port} ${name}.${zone.domain}.`;
  return [{ parts, text, distance, glue: { at: TARGET_AT, addresses: addressBytes(address) } }];
}
