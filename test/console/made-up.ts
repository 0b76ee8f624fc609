/**
 * Makes up states of a mesh, for tests of the map that need exact times or more hosts than a machine can run.
 */
import type { AnswerFreshness, HostInfo, ServiceInfo, TaskInfo } from '../../protocol/base/contract/api.ts';
import type { MeshState, WithListKey } from '../../protocol/base/contract/state.ts';

export const hostOf = (name: string, over: Partial<HostInfo> = {}): WithListKey<HostInfo> => ({
  key: name,
  id: name,
  name,
  address: `192.0.2.${name.slice(1)}`,
  port: 7946,
  state: 'alive',
  availability: 'active',
  condition: 'well',
  strain: [],
  level: 14,
  reserved: { nanoCpus: 0, memoryBytes: 0 },
  self: false,
  heardMsAgo: 0,
  labels: {},
  engine: 'docker 27.0.0',
  version: '0.3.0',
  nanoCpus: 4e9,
  memoryBytes: 2 ** 33,
  load: { cpuMille: 200, memoryMille: 400, containers: 0, ageMs: 0 },
  tasks: 0,
  clockOffsetMs: 0,
  rttMs: 1,
  observers: [],
  ...over,
});

/** `name` is SERVICE.REPLICA. */
export function taskOf(
  name: string,
  host: string | null,
  over: Partial<TaskInfo> = {},
): WithListKey<TaskInfo> {
  const [service = '', slot = ''] = name.split('.');
  return {
    key: `${name} ${host}`,
    name,
    service,
    serviceId: service,
    slot,
    host,
    hostId: host,
    state: host ? 'running' : 'pending',
    image: 'x',
    since: null,
    containerId: null,
    ports: [],
    address: null,
    message: null,
    ...over,
  };
}

/** The services follow from the tasks. A service is global if its slots are named after hosts. */
export function meshOf(hosts: WithListKey<HostInfo>[], tasks: WithListKey<TaskInfo>[]): MeshState {
  const services = [...Map.groupBy(tasks, ({ service }) => service)].map(
    ([name, own]): WithListKey<ServiceInfo> => ({
      key: name,
      id: name,
      name,
      stack: name.includes('_') ? name.split('_')[0]! : null,
      mode: own[0]?.slot.startsWith('h') ? 'global' : 'replicated',
      image: 'x',
      running: own.filter(({ state }) => state === 'running').length,
      desired: own.length,
      ports: [],
      version: 1,
      conflict: null,
      digest: null,
      progress: null,
      wentBack: false,
      isWatched: false,
      release: '',
      monitorMs: 0,
      isAwaited: false,
      networks: [],
      dependsOn: [],
      updated: null,
      update: null,
      message: null,
    }),
  );
  return { hosts, services, tasks, volumes: [], domains: [], files: [], troubles: [] };
}

export const freshnessOf = ({ hosts }: MeshState): AnswerFreshness => ({
  host: hosts.find(({ self }) => self)!.name,
  hosts: hosts
    .filter(({ self }) => !self)
    .map(({ name, id, state, heardMsAgo }) => ({ name, id, state, heardMsAgo })),
  silent: hosts.filter(({ state }) => state !== 'alive').map(({ name }) => name),
  warnings: [],
});
