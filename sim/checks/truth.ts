/** The ground truth of a run, which the simulator knows and no agent does. */

import type { ObservedContainer } from '../../protocol/base/engine.ts';
import type { HostId } from '../../protocol/base/identity.ts';
import { slotIndex, slotService } from '../../protocol/base/slot.ts';
import type { State } from '../../protocol/base/state.ts';
import { decode } from '../../protocol/base/wire/codec.ts';
import { sameValue } from '../../protocol/base/wire/same.ts';
import { presentHosts } from '../../protocol/membership/verdict/view.ts';
import { isReleaseGroup } from '../../protocol/model/services/releases/record.ts';
import { fenceSuccessors } from '../../protocol/model/volumes/fenced.ts';
import { slotVolumes } from '../../protocol/model/volumes/of-slot.ts';
import type { ZoneService, ZoneTask } from '../../protocol/network/dns/zone-view.ts';
import { RECORD_KINDS } from '../../protocol/rows/records/index.ts';
import type { RowEntry } from '../../protocol/rows/records/kind.ts';
import { type Row, rowKey } from '../../protocol/rows/records/row.ts';
import { isRemovedService, type ServiceBody } from '../../protocol/rows/records/service.ts';
import { entriesOf } from '../../protocol/rows/records/table.ts';
import { running } from '../engine/engine.ts';
import type { Forgotten } from '../machine/disk.ts';
import type { Host } from '../machine/host.ts';
import { alive, type Mesh, stateOf } from '../mesh/mesh.ts';
import type { Memory } from './check.ts';

/** True if another live machine has this host's key. A row may then be about either machine. */
export const isDoubled = (mesh: Mesh, id: HostId): boolean => [...mesh.twins.keys()].some((h) => h.id === id);

/** True if another machine has or had this host's key. */
export const wasDoubled = ({ doubled }: Mesh, id: HostId): boolean => doubled.has(id);

/** True if any disk holds the removal: the host that wrote it may have died before it answered. */
export const isRemoved = (mesh: Mesh, { id }: Host): boolean =>
  mesh.hosts.some(({ disk }) =>
    [...disk.rows.values()].some((row) => row.kind === 'node' && row.id === id && row.group === 'removed'),
  );

/**
 * True if the host stays broken but is connected. Its tasks count, and tasks that should end there may run
 * for ever.
 */
export function isHalfBroken(mesh: Mesh, host: Host): boolean {
  const how = mesh.outside.get(host);
  return how !== undefined && how !== 'cut' && how !== 'off';
}

/**
 * True for the slot of a global service on a half-broken host: the task may run there or not, and no other
 * host can take the slot.
 */
export function isBeyondHelp(mesh: Mesh, slot: string): boolean {
  const host = mesh.hosts.find(({ id }) => id === slotIndex(slot));
  return host !== undefined && isHalfBroken(mesh, host);
}

/**
 * True if the slot's task can get no lease for a fenced volume: neither a majority of the hosts answers, nor
 * all its failover candidates (rule F8).
 */
export function lacksLease(mesh: Mesh, state: State, slot: string): boolean {
  const service = state.services.get(slotService(slot));
  const answers = (id: HostId): boolean =>
    mesh.hosts.some((host) => {
      const how = mesh.outside.get(host);
      return host.id === id && host.agent !== null && how !== 'cut' && how !== 'frozen';
    });
  const present = presentHosts(state);
  if (!service || 2 * present.filter(answers).length > present.length) return false;
  return slotVolumes(state, service, slot).some(({ name }) => !fenceSuccessors(state, name).every(answers));
}

/** True if the host can tell what became of the service. After a lost store, only other hosts know. */
export const isHeardOf = ({ gossip, services, table }: State, service: string): boolean =>
  gossip.synced || services.has(service) || isRemovedService(table, service);

/**
 * True if a host whose store went back counts its writes to this service a second time. It does so until
 * other hosts send back the rows that it had written.
 */
export const isCountedAnew = (mesh: Mesh, { table }: State, service: string): boolean =>
  entriesOf(table, 'service', service).some((entry) =>
    mesh.hosts.some(
      ({ id, disk }) => id === entry.row.origin && disk.forgotten.some((lost) => isRecount(entry, lost)),
    ),
  );

/**
 * True if the count of writes in `row` is not above that of a row which the same host has lost. Normally each
 * later write of a host has a higher count.
 */
const isRecount = ({ row, body }: RowEntry<ServiceBody>, { row: lost, since }: Forgotten): boolean =>
  lost.id === row.id &&
  !isReleaseGroup(lost.group) &&
  lost.origin === row.origin &&
  // The host's clock may have been ahead before, so the lost row may have the later stamp.
  lost.hlc !== row.hlc &&
  since < row.hlc &&
  RECORD_KINDS.service.parse(decode(lost.body), lost.group).writes >= body.writes;

/** True if the row is written in this turn. A row of an earlier epoch that other hosts send back is not. */
export function isWrittenNow({ disk }: Host, { meta }: State, { epoch, seq }: Row): boolean {
  const isStored = epoch === disk.meta.epoch && seq <= disk.meta.seq;
  return epoch === meta.epoch && seq <= meta.seq && !isStored;
}

/** True if the host only repeats a stored row under its new epoch (rule R5). */
export function isRepeated({ disk }: Host, row: Row): boolean {
  const before = disk.rows.get(rowKey(row));
  return before !== undefined && before.epoch < row.epoch && sameValue(before.body, row.body);
}

/** True unless the host is cut off or switched off for good. */
export const isNear = (mesh: Mesh, host: Host): boolean =>
  !mesh.outside.has(host) || isHalfBroken(mesh, host);

/** The containers that really run on a host, whatever any agent believes. */
export function runningOn(host: Host): readonly ObservedContainer[] {
  const known = found?.running.get(host) ?? running(host.engine);
  found?.running.set(host, known);
  return known;
}

/** Running containers that are healthy or have no health check. */
export const serving = (host: Host): ObservedContainer[] =>
  runningOn(host).filter(({ health }) => health === 'healthy' || health === 'none');

/**
 * True if another container of the same service has taken the task's port on that host, so connects still
 * succeed. That happens when the host boots and its agent then ends or freezes before it reports the new
 * container.
 */
export const isSucceeded = ({ hosts }: Mesh, service: string, task: ZoneTask): boolean =>
  !task.flat &&
  hosts
    .filter((host) => host.id === task.host)
    .flatMap(runningOn)
    .filter(({ claim }) => slotService(claim) === service)
    .some(({ ports }) =>
      ports.some((port) => task.ports.some(({ published }) => published === port.published)),
    );

/** Returns one host with its state, a different host at each look. Slow checks use this. */
export function inTurn(mesh: Mesh, memory: Memory): { host: Host; state: State }[] {
  const host = mesh.hosts[memory.looks % mesh.hosts.length];
  return host?.agent && isBegun(host) ? [{ host, state: stateOf(host) }] : [];
}

/**
 * True if the agent has taken its first step and will take more. An agent that leaves its key to another
 * machine takes none.
 */
export function isBegun(host: Host): boolean {
  if (host.agent === null) return false;
  const { startedAt, twin } = stateOf(host).membership;
  return startedAt > 0 && !twin.isOut;
}

export interface Begun {
  readonly host: Host;
  readonly state: State;
}

interface Found {
  begun: readonly Begun[] | null;
  answered: Map<Host, readonly Answer[]>;
  running: Map<Host, readonly ObservedContainer[]>;
}

/** Results that many checks of one look share, since nothing changes during a look. */
let found: Found | null = null;

export function lookTogether(look: () => void): void {
  found = { begun: null, answered: new Map(), running: new Map() };
  try {
    look();
  } finally {
    found = null;
  }
}

export function begun(mesh: Mesh): readonly Begun[] {
  const known = found?.begun;
  if (known) return known;
  const all = alive(mesh)
    .filter(isBegun)
    .map((host) => ({ host, state: stateOf(host) }));
  if (found) found.begun = all;
  return all;
}

export interface Answer {
  service: ZoneService;
  task: ZoneTask;
}

/**
 * Returns the tasks that this agent's DNS answers: none of masked hosts, and tasks of suspects only where no
 * other tasks are left.
 */
export function answered(host: Host): readonly Answer[] {
  const known = found?.answered.get(host) ?? answersOf(host);
  found?.answered.set(host, known);
  return known;
}

function answersOf(host: Host): Answer[] {
  if (!host.agent) return [];
  const { services, hosts } = host.agent.process.zone;
  const masked = new Set<string>();
  for (const other of hosts) if (!other.alive) masked.add(other.id);
  const answers: Answer[] = [];
  for (const service of services.values()) {
    const usable = masked.size === 0 ? service.tasks : service.tasks.filter((task) => !masked.has(task.host));
    const isAnySound = usable.some((task) => !task.suspect);
    for (const task of usable) if (!isAnySound || !task.suspect) answers.push({ service, task });
  }
  return answers;
}

/** Lists the operators' rows that this host wrote, by key and sequence, as its disk holds them. */
export const operatorRowsOf = ({ id, disk }: Host): string =>
  [...disk.rows]
    .filter(([, { origin, kind }]) => origin === id && (kind === 'service' || kind === 'node'))
    .map(([key, { seq }]) => ` ${key} ${seq}`)
    .join('');
