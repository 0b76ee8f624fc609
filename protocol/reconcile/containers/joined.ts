/** Finds the containers of this host whose network, processes or volumes another one uses (rule C40). */
import type { ContainerOptions, ObservedContainer } from '../../base/engine.ts';
import { type Slot, slotOf } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { slotToColocateWith } from '../../model/services/groups.ts';
import { type ContainerJoin, containerJoins } from '../../model/services/options/joins.ts';
import { isGlobal, type Service } from '../../model/services/read.ts';
import { hasWon, isHealthy } from '../../rows/records/claim.ts';
import { entriesOf } from '../../rows/records/table.ts';

export interface JoinedContainer {
  join: ContainerJoin;
  container: ObservedContainer;
}

/**
 * Returns the containers that the task joins; null: one of them does not run yet. `isSteady`: count only
 * healthy containers.
 */
export function joinedContainers(
  state: State,
  service: Service,
  slot: Slot,
  isSteady = false,
): JoinedContainer[] | null {
  const joins = containerJoins(service.spec);
  const joined = joins.flatMap((join): JoinedContainer[] => {
    const container = containerOf(state, service, slot, join, isSteady);
    return container ? [{ join, container }] : [];
  });
  return joined.length === joins.length ? joined : null;
}

/** The service whose container must run first. */
export const serviceAwaitedToJoin = (state: State, service: Service, slot: Slot): string | undefined =>
  containerJoins(service.spec).find((join) => !containerOf(state, service, slot, join, false))?.service;

function containerOf(
  state: State,
  service: Service,
  slot: Slot,
  join: ContainerJoin,
  isSteady: boolean,
): ObservedContainer | undefined {
  const other = [...state.services.values()].find(({ name }) => name === join.service);
  return other && containerHere(state, service, slot, other, join, isSteady);
}

function containerHere(
  state: State,
  service: Service,
  slot: Slot,
  other: Service,
  { part }: ContainerJoin,
  isSteady: boolean,
): ObservedContainer | undefined {
  const wanted =
    isGlobal(other.spec) || isGlobal(service.spec)
      ? slotOf(other.id, state.self)
      : slotToColocateWith(slot, other);
  if (wanted === undefined) return undefined;
  const [latest] = entriesOf(state.table, 'claim', wanted)
    .filter(({ row, body }) => row.origin === state.self && hasWon(body))
    .sort((a, b) => (a.row.group > b.row.group ? -1 : 1));
  if (!latest || (isSteady && !isHealthy(latest.body))) return undefined;
  const container = state.local.containers.get(latest.body.container ?? '');
  // A container that only provides volumes may have finished already.
  const isUsable = container?.state === 'running' || (part === 'volumes' && latest.body.finished);
  return isUsable ? container : undefined;
}

/** Adds the joined containers to Docker's options: `NetworkMode`, `PidMode`, `IpcMode` and `VolumesFrom`. */
export function withJoined(options: ContainerOptions, joined: readonly JoinedContainer[]): ContainerOptions {
  const modeOf = (part: ContainerJoin['part']): string | undefined => {
    const name = joined.find(({ join }) => join.part === part)?.container.name;
    return name && `container:${name}`;
  };
  const VolumesFrom = joined
    .filter(({ join }) => join.part === 'volumes')
    .map(({ join, container }) => `${container.name}${join.isReadOnly ? ':ro' : ''}`);
  const modes = { NetworkMode: modeOf('network'), PidMode: modeOf('pid'), IpcMode: modeOf('ipc') };
  const given = Object.entries(modes).filter(([, mode]) => mode !== undefined);
  const HostConfig = {
    ...options.HostConfig,
    ...Object.fromEntries(given),
    ...(VolumesFrom.length > 0 && { VolumesFrom }),
  };
  return { ...options, HostConfig };
}

/** Names of the joined containers, as a new container keeps them in a label. */
export const joinedContainersLabel = (joined: readonly JoinedContainer[]): string =>
  [...new Set(joined.map(({ container }) => container.name))].sort().join(' ');
