/** Collects the current CPU and memory usage of hosts and tasks, from all hosts that answer. */
import type { UsageInfo } from '../../../../protocol/contract/api.ts';
import type { HostId } from '../../../../protocol/identity.ts';
import { claimsOfHost } from '../../../../protocol/membership/endpoints.ts';
import { hostName } from '../../../../protocol/membership/view.ts';
import { taskName } from '../../../../protocol/placement/task-name.ts';
import { hostInfo } from '../../../../protocol/queries/hosts.ts';
import { slotService } from '../../../../protocol/slot.ts';
import type { State } from '../../../../protocol/state.ts';
import { type Asked, type Asking, presentHosts } from '../../../between/calls/ask-hosts.ts';
import { usageCall } from '../../../between/calls/usage.ts';
import type { ContainerUsage, Engine } from '../../../drivers/engine/engine.ts';
import { type Handlers, memberOf } from '../../requests/handler.ts';

/** Timeout for a host's answer. The result names the hosts that are left out. */
const GATHER_MS = 4_000;

export const usage = {
  'GET /usage': async (request) => {
    const member = memberOf(request);
    const hosts = presentHosts(member);
    const asked = await usageCall.ask(member, hosts, GATHER_MS, {});
    return { data: member.loop.read((state) => usageOf(state, hosts, asked)) };
  },
} satisfies Partial<Handlers<Asking & { engine: Pick<Engine, 'containerUsage'> }>>;

function usageOf(state: State, hosts: HostId[], asked: Asked<ContainerUsage[]>[]): UsageInfo {
  const infos = hosts.map((host) => hostInfo(state, host));
  return {
    hosts: infos.map(({ id, name, state: standing, load, nanoCpus, memoryBytes, tasks }) => ({
      host: name,
      hostId: id,
      state: standing,
      cpuMille: load?.cpuMille ?? null,
      memoryMille: load?.memoryMille ?? null,
      nanoCpus,
      memoryBytes,
      tasks,
    })),
    tasks: asked.flatMap((one) => ('answer' in one ? tasksOn(state, one.host, one.answer) : [])),
    silent: asked.flatMap((one) =>
      'reason' in one ? [{ host: hostName(state, one.host), reason: one.reason }] : [],
    ),
  };
}

/** Names the tasks of a host's containers. Containers without a claim are about to end and are left out. */
function tasksOn(state: State, host: HostId, containers: ContainerUsage[]): UsageInfo['tasks'] {
  const claims = new Map(claimsOfHost(state, host).map((entry) => [entry.body.container, entry]));
  return containers.flatMap(({ container, cpuMille, memoryBytes }) => {
    const entry = claims.get(container);
    const service = entry && state.services.get(slotService(entry.row.id));
    if (!entry || !service) return [];
    const limit = service.spec.TaskTemplate.Resources?.Limits?.MemoryBytes ?? null;
    const task = taskName(state, entry.row.id);
    return [
      { task, service: service.name, host: hostName(state, host), cpuMille, memoryBytes, limitBytes: limit },
    ];
  });
}
