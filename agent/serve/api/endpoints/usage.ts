/**
 * Collects the current CPU and memory usage of hosts and tasks, and the requests for domains, from all hosts
 * that answer.
 */

import { taskName } from '../../../../protocol/auction/slots/task-name.ts';
import type { UsageInfo } from '../../../../protocol/base/contract/api.ts';
import type { HostId } from '../../../../protocol/base/identity.ts';
import { slotService } from '../../../../protocol/base/slot.ts';
import type { State } from '../../../../protocol/base/state.ts';
import { claimsOfHost } from '../../../../protocol/membership/verdict/endpoints.ts';
import { hostName } from '../../../../protocol/membership/verdict/view.ts';
import { domainsOf } from '../../../../protocol/network/domains/routes.ts';
import { hostInfo } from '../../../../protocol/views/queries/hosts.ts';
import { type AskContext, type HostAnswer, hostsNotLeft } from '../../../between/calls/ask-hosts.ts';
import { containerUsageCall } from '../../../between/calls/usage.ts';
import type { ContainerUsage, Engine } from '../../../drivers/engine/engine.ts';
import {
  addRequestTotals,
  type RequestCounter,
  type RequestTotals,
  requestTotalsCall,
} from '../../../features/domains/requests.ts';
import { type ApiHandlers, memberOf } from '../../requests/handler.ts';

/** Timeout for a host's answer. The result names the hosts that are left out. */
const GATHER_MS = 4_000;

export const usageEndpoints = {
  'GET /usage': async (request) => {
    const member = memberOf(request);
    const hosts = hostsNotLeft(member);
    const names = member.loop.read(domainsOf).map(({ name }) => name);
    const [asked, counted] = await Promise.all([
      containerUsageCall.ask(member, hosts, GATHER_MS, {}),
      requestTotalsCall.ask(member, names.length > 0 ? hosts : [], GATHER_MS, {}),
    ]);
    const usage = member.loop.read((state) => usageOf(state, hosts, asked));
    return { data: { ...usage, ...(names.length > 0 && { domains: requestsOf(names, counted) }) } };
  },
} satisfies Partial<
  ApiHandlers<AskContext & { engine: Pick<Engine, 'containerUsage'>; domains: { requests: RequestCounter } }>
>;

function requestsOf(names: string[], counted: HostAnswer<RequestTotals[]>[]): UsageInfo['domains'] {
  const sums = new Map<string, RequestTotals>();
  for (const one of counted.flatMap((asked) => ('answer' in asked ? asked.answer : [])))
    addRequestTotals(sums, one);
  return names.map((domain) => {
    const { all = 0, failed = 0, ms = 0 } = sums.get(domain) ?? {};
    return { domain, requests: all, failed, meanMs: all > 0 ? Math.round(ms / all) : null };
  });
}

function usageOf(state: State, hosts: HostId[], asked: HostAnswer<ContainerUsage[]>[]): UsageInfo {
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
