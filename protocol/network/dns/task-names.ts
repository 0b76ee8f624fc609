/**
 * The names that Docker gives a container: `shop-web-1`, its short id and its hostname (rule N28). They are
 * kept apart from the zone's tree, since they exist only for clients on a shared network.
 */
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { DNS_CLIENT_LOCATION, type DnsClient, sharesNetwork } from './client.ts';
import { lowerCase } from './name.ts';
import type { NameSubject, ServiceNameSubject, ZoneMembers, ZoneServiceEntry } from './owners.ts';
import type { MeshZone } from './zone.ts';
import type { ZoneService } from './zone-view.ts';

const SHORT_ID_LENGTH = 12;

/** Names with a dot are left out, since a hostname such as `git.example.com` must still lead to the proxy. */
const isLabel = (name: string): boolean => /^[\w-]{1,63}$/.test(name);

/**
 * Returns the hostname to record in the claim, for other hosts' DNS. Undefined: it gives the container no
 * further name.
 */
export function claimedHostname(id: string, hostname = ''): string | undefined {
  const isId = hostname === id || hostname === id.slice(0, SHORT_ID_LENGTH);
  return isLabel(hostname) && !isId ? hostname : undefined;
}

/** Returns undefined if the service sets no hostname, or one with a template or a dot. */
export function fixedHostname({ TaskTemplate }: ServiceSpec): string | undefined {
  const { Hostname } = TaskTemplate.ContainerSpec;
  return typeof Hostname === 'string' && isLabel(Hostname) ? lowerCase(Hostname) : undefined;
}

type Named = Pick<ZoneService, 'name' | 'stack'>;

const composeName = ({ name, stack }: Named, slot: string): string | undefined =>
  stack && lowerCase(`${stack}-${name}-${slot}`);

export function dockerDnsNames(service: Named, slot: string, id: string | null, hostname = ''): string[] {
  const numbered = composeName(service, slot);
  const labels = [id?.slice(0, SHORT_ID_LENGTH) ?? '', hostname].filter(isLabel).map(lowerCase);
  return numbered ? [numbered, ...labels] : labels;
}

export const taskNamesOf = ({ tasks, starting = [] }: ZoneMembers): string[] =>
  [...tasks, ...starting].flatMap(({ names = [] }) => names);

/** Counts one more use of each name by the service, or one less. Replicas may share a hostname. */
export function countTaskNames(
  { taskNames }: MeshZone,
  entry: ZoneServiceEntry,
  names: readonly string[],
  change: 1 | -1,
): void {
  for (const name of names) {
    const entries = taskNames.get(name) ?? new Map<ZoneServiceEntry, number>();
    const uses = (entries.get(entry) ?? 0) + change;
    if (uses > 0) entries.set(entry, uses);
    else entries.delete(entry);
    if (entries.size > 0) taskNames.set(name, entries);
    else taskNames.delete(name);
  }
}

/**
 * Lists what the name may stand for, with one subject for each service on the client's networks that has such
 * a task.
 */
export function subjectsOfTaskName(zone: MeshZone, name: string, client: DnsClient): ServiceNameSubject[] {
  // A task knows its own name before any claim has it (rule N11).
  const own = client.tasks.find(
    ({ entry, slot, isNamed }) => !isNamed && composeName(entry.service, slot) === name,
  );
  if (own) return [{ kind: 'slot', entry: own.entry, scope: 'full', slot: lowerCase(own.slot) }];
  const entries = zone.taskNames.get(name);
  const isOnNetworks = client.tasks.length > 0 || client.from === DNS_CLIENT_LOCATION.host;
  if (!entries || !isOnNetworks) return [];
  const reached = [...entries.keys()].filter((entry) => sharesNetwork(client, entry));
  const running = reached.filter(({ service }) => taskNamesOf(service).includes(name));
  const isOwn = ({ service }: ZoneServiceEntry): boolean =>
    client.stack !== undefined && service.stack === client.stack;
  // A stack keeps a hostname while its service is down, or another stack would get the connections.
  const owners = running.some(isOwn) ? running : [...running, ...reached.filter(isOwn)];
  return owners.map((entry) => ({ kind: 'container', entry, scope: 'bare', name }));
}

/**
 * True if the subject keeps its name although a task has it too. The short name of a service on none of the
 * client's networks does not: otherwise any stack with a service `db` would take the connections that are
 * meant for `hostname: db`.
 */
export const outranksTaskNames = (subject: NameSubject, client: DnsClient): boolean =>
  'entry' in subject && (subject.scope !== 'bare' || sharesNetwork(client, subject.entry));
