/** Claims and open slots as tasks of a swarm. */

import type { ClaimEntry } from '../../auction/claims/order.ts';
import { isWantedGeneration } from '../../auction/slots/rollout-rows.ts';
import { desiredSlots } from '../../auction/slots/slots.ts';
import type { TaskInfo, TaskState } from '../../base/contract/api.ts';
import type { PortConfig, TaskTemplate } from '../../base/contract/spec.ts';
import { type Slot, slotIndex, slotOf } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { indexInTaskId, taskId, taskIdOfContainer } from '../../base/task-id.ts';
import { knownHosts } from '../../membership/verdict/view.ts';
import { blockLeasesOf, isAddressInHostBlock } from '../../model/leases.ts';
import { hasJobMode, isGlobal, type Service } from '../../model/services/read.ts';
import { specOfTask } from '../../model/services/releases/of-task.ts';
import { volumeSources } from '../../model/volumes/of-slot.ts';
import { isClaimStarting, isReleased, occupiedHostPort } from '../../rows/records/claim.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { slotsWithTasks, slotTasksWithClaims } from '../queries/tasks.ts';
import { meshNetworksOf } from './networks.ts';
import { type Labels, type SwarmObject, swarmDateText, swarmIdFromName, swarmObjectMeta } from './objects.ts';
import { jobIterationOf } from './services.ts';
import { swarmSpec } from './shown-spec.ts';

interface TaskStatus {
  Timestamp: string;
  State: string;
  Message: string;
  Err?: string;
  ContainerStatus?: { ContainerID: string; PID: number; ExitCode: number };
  PortStatus: { Ports?: PortConfig[] };
}

export interface SwarmTask extends SwarmObject {
  Labels: Labels;
  Spec: TaskTemplate;
  ServiceID: string;
  Slot?: number;
  NodeID?: string;
  Status: TaskStatus;
  DesiredState: string;
  NetworksAttachments?: { Network: object; Addresses: string[] }[];
  JobIteration?: { Index: number };
}

/** A task, and what filters need to know about it. */
export interface ListedSwarmTask {
  task: SwarmTask;
  slot: Slot;
  /** `web.3.ID` */
  name: string;
  isUpToDate: boolean;
}

const STATES: Record<TaskState, string> = {
  pending: 'pending',
  bidding: 'assigned',
  pulling: 'preparing',
  starting: 'starting',
  running: 'running',
  unhealthy: 'starting',
  finished: 'complete',
  failed: 'failed',
  stopped: 'shutdown',
  stopping: 'shutdown',
  lost: 'orphaned',
};

/** Tasks that were scaled away are not listed once they have ended, as with Swarm. */
export function swarmTasks(state: State, service: Service): ListedSwarmTask[] {
  const desired = new Set(desiredSlots(state, service));
  const present = swarmSpec(state, service.spec).TaskTemplate;
  const networks = meshNetworksOf(service).map((Name) => ({
    ID: swarmIdFromName(state, 'network', Name),
    Spec: { Name, Labels: {}, DriverConfiguration: { Name: 'overlay' }, Scope: 'swarm' },
  }));
  const read = slotTaskReader(state, service);
  return slotsWithTasks(state, service).flatMap((slot) =>
    read(slot, desired.has(slot)).flatMap(({ info, claim }) => {
      const isOver = info.state === 'lost' || isReleased(claim?.body);
      if (isOver && !desired.has(slot) && !isGlobal(service.spec) && !service.schedule) return [];
      const generation = claim?.row.group ?? service.generation;
      const isUpToDate = !claim || isWantedGeneration(state, service, slot, generation);
      const spec = specOfTask(state.table, service, generation);
      const at = claim?.body.since ?? service.updatedAt;
      const goal = hasJobMode(service.spec) ? 'complete' : claim?.body.finished ? 'shutdown' : 'running';
      const task: SwarmTask = {
        ...placedTask(service, slot, idOf(slot, claim), at),
        ...(info.hostId && { NodeID: info.hostId }),
        Spec: spec === service.spec ? present : swarmSpec(state, spec).TaskTemplate,
        Status: statusOf(info, claim, at),
        DesiredState: isOver || !desired.has(slot) ? 'shutdown' : goal,
        ...(claim && !isOver && { NetworksAttachments: attachmentsOf(state, claim, networks) }),
        ...(hasJobMode(service.spec) && {
          JobIteration: jobIterationOf(isUpToDate ? service.generation : generation),
        }),
      };
      return { task, slot, name: `${service.name}.${slotIndex(slot)}.${task.ID}`, isUpToDate };
    }),
  );
}

function idOf(slot: Slot, claim: ClaimEntry | undefined): string {
  if (claim?.body.container) return taskIdOfContainer(slot, claim.body.container);
  return claim ? idWithoutContainer(slot, claim) : taskId(slot);
}

const idWithoutContainer = (slot: Slot, { row }: ClaimEntry): string =>
  taskId(slot, `${row.group} ${row.origin}`);

/** Swarm counts the slots of jobs from 0, and the docker command relies on that. */
function placedTask(
  { id, spec }: Service,
  slot: Slot,
  ID: string,
  at: number,
): Omit<SwarmTask, 'Spec' | 'Status' | 'DesiredState'> {
  const index = slotIndex(slot);
  const number = /^\d{1,6}$/.test(index) ? Number(index) : null;
  const place =
    number === null ? { NodeID: index } : { Slot: Math.max(0, hasJobMode(spec) ? number - 1 : number) };
  return { ...swarmObjectMeta(ID, at, at), Labels: {}, ServiceID: id, ...place };
}

function statusOf(
  { state, message, containerId, exitCode }: TaskInfo,
  claim: ClaimEntry | undefined,
  at: number,
): TaskStatus {
  const isTroubled =
    ['pending', 'failed', 'lost'].includes(state) || (isClaimStarting(claim?.body) && claim.body.lastFailure);
  const Ports = (claim?.body.ports ?? []).filter(occupiedHostPort).map(
    (port): PortConfig => ({
      Protocol: port.protocol,
      TargetPort: port.target,
      PublishedPort: occupiedHostPort(port),
      PublishMode: 'host',
    }),
  );
  return {
    Timestamp: swarmDateText(at),
    State: STATES[state],
    Message: message ?? (state === 'running' ? 'started' : state),
    ...(isTroubled && message && { Err: message }),
    ...((containerId || exitCode != null) && {
      ContainerStatus: { ContainerID: containerId ?? '', PID: 0, ExitCode: exitCode ?? 0 },
    }),
    PortStatus: state === 'running' && Ports.length > 0 ? { Ports } : {},
  };
}

/**
 * A container has one address on all its networks. Without the overlay network other hosts cannot reach that
 * address, so none is shown.
 */
function attachmentsOf(
  state: State,
  { row, body }: ClaimEntry,
  networks: object[],
): NonNullable<SwarmTask['NetworksAttachments']> {
  const Addresses = isAddressInHostBlock(state, row.origin, body.address)
    ? [`${body.address}/${blockLeasesOf(state).range?.bits}`]
    : [];
  return networks.map((Network) => ({ Network, Addresses }));
}

/**
 * Finds a task by an id that is no longer listed. An id that a task had before its container existed leads to
 * that task. Any other id belongs to an ended container, whose lines `docker service logs` prints only if it
 * finds their task.
 */
export function findFormerTask(state: State, service: Service, id: string): ListedSwarmTask | undefined {
  const index = indexInTaskId(id, service.id);
  if (index === undefined) return undefined;
  const slot = slotOf(
    service.id,
    knownHosts(state).find((host) => host.startsWith(index)) ?? (Number(index) || 0),
  );
  const early = [
    taskId(slot),
    ...entriesOf(state.table, 'claim', slot).map((claim) => idWithoutContainer(slot, claim)),
  ];
  const successor =
    early.includes(id) && swarmTasks(state, service).find((one) => one.slot === slot && one.isUpToDate);
  if (successor) return successor;
  const task = {
    ...placedTask(service, slot, id, service.updatedAt),
    Spec: swarmSpec(state, service.spec).TaskTemplate,
    Status: {
      Timestamp: swarmDateText(service.updatedAt),
      State: 'shutdown',
      Message: 'no longer recorded',
      PortStatus: {},
    },
    DesiredState: 'shutdown',
  };
  return { task, slot, name: id, isUpToDate: false };
}

type Tasks = ReturnType<typeof slotTasksWithClaims>;

/**
 * Returns a function that reads the tasks of many slots of one service. Explaining why a slot is pending
 * takes an auction, so equivalent pending slots share one result, which has the name and number of the first
 * such slot.
 */
function slotTaskReader(state: State, service: Service): (slot: Slot, isDesired: boolean) => Tasks {
  const areAlike = !isGlobal(service.spec) && volumeSources(service.spec).length === 0;
  let shared: Tasks | undefined;
  return (slot, isDesired) => {
    const read = (): Tasks => slotTasksWithClaims(state, service, slot, isDesired, true);
    const isRefused =
      state.openSlots.get(slot)?.expected === null && entriesOf(state.table, 'claim', slot).length === 0;
    if (!areAlike || !isRefused || state.groups.has(slot)) return read();
    shared ??= read();
    return shared;
  };
}
