/** All placement filters. The first one that refuses a host gives the reason. To add a filter, write its file and list it here. */
import { addedReplica } from './added-replica.ts';
import { availability } from './availability.ts';
import { cores } from './cores.ts';
import { data } from './data.ts';
import { disk } from './disk.ts';
import { engine } from './engine.ts';
import { expression } from './expression.ts';
import { files } from './files.ts';
import type { Candidate, Filter, HostFacts, Item, Needs } from './filter.ts';
import { leader } from './leader.ts';
import { ownHost } from './own-host.ts';
import { pause } from './pause.ts';
import { ports } from './ports.ts';
import { replicas } from './replicas.ts';
import { requirements } from './requirements.ts';
import { room } from './room.ts';
import { site } from './site.ts';

const PERMANENT = [expression, requirements, cores];
const TEMPORARY = [files, availability, engine, disk, pause, replicas, ports, room, addedReplica];
const FILTERS: Filter[] = [ownHost, data, leader, site, ...PERMANENT, ...TEMPORARY];

/** Returns why the host could not run these tasks even if it were idle, or null (rule C71). `hasData`: it has their anonymous volumes. */
export function whyInfeasible(host: HostFacts, group: readonly Needs[], hasData = false): string | null {
  const filters = PERMANENT.filter(({ outranksData }) => outranksData || !hasData);
  return group.flatMap((task) => filters.flatMap((filter) => filter.refuse(host, task) ?? []))[0] ?? null;
}

/** Returns why the host cannot take the task and its followers now, or null. `ignored`: names of filters. */
export function firstRefusal(candidate: Candidate, item: Item, ...ignored: string[]) {
  for (const filter of FILTERS) {
    const reason = ignored.includes(filter.name) ? null : filter.refuse(candidate, item);
    if (reason !== null) return { filter: filter.name, reason };
  }
  if (ignored.includes('followers')) return null;
  const reason = refuseFollowers(candidate, item, ignored);
  return reason ? { filter: 'followers', reason } : null;
}

function refuseFollowers(host: Candidate, item: Item, ignored: readonly string[]): string | null {
  const { followers } = item;
  if (!followers) return null;
  const coming = followers.filter(({ slot }) => !host.slots.has(slot));
  for (const one of followers) {
    const filters: Filter[] = item.required?.includes(one) ? [...PERMANENT, files] : [];
    if (coming.includes(one)) filters.push(expression, cores, ports);
    const asked = filters.filter(({ name }) => !ignored.includes(name));
    const [reason = null] = asked.flatMap((filter) => filter.refuse(host, one) ?? []);
    if (reason !== null) return `${host.taskName(one.slot)} has to run there too: ${reason}`;
  }
  if (coming.length === 0 || ignored.includes(room.name)) return null;
  const sum = (part: 'memoryBytes' | 'nanoCpus'): number =>
    coming.reduce((total, one) => total + one[part], item[part]);
  return room.refuse(host, { ...item, memoryBytes: sum('memoryBytes'), nanoCpus: sum('nanoCpus') });
}
