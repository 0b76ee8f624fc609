/** Finds the ended containers of a service by asking each host which containers it has kept. */

import { taskName } from '../../../protocol/auction/slots/task-name.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { claimId, slotService } from '../../../protocol/base/slot.ts';
import type { State } from '../../../protocol/base/state.ts';
import { taskIdOfContainer } from '../../../protocol/base/task-id.ts';
import { hostName, hostState, knownHosts } from '../../../protocol/membership/verdict/view.ts';
import type { Service } from '../../../protocol/model/services/read.ts';
import { claimsOfOrigin } from '../../../protocol/rows/records/table.ts';
import { type EndedContainer, unreachableTaskHosts } from '../../../protocol/views/queries/ended.ts';
import { timeoutError, withTimeout } from '../../base/waiting.ts';
import type { AskContext } from '../../between/calls/ask-hosts.ts';
import { fetchEndedContainers, ownEndedContainers } from '../../between/calls/ended.ts';
import { calledHostOf, openCallTo } from '../../between/calls/reach.ts';
import type { TaskContainer } from './containers.ts';

export interface EndedTaskSearch {
  /** Asks the hosts whose claims on the service have changed since the last time. */
  look(): Promise<void>;
  /** the containers that the hosts named last */
  found(state: State): TaskContainer[];
  /**
   * hosts that did not answer, and hosts that are away and ran such a task; `slot` null: any task of the
   * service
   */
  silent(slot: string | null): { task: string; host: string; hostId: HostId; error: unknown }[];
}

const AWAY = new Error('it does not answer');

/** Timeout for a host's answer. The host is asked again once its claims have changed. */
const ASK_MS = 2_000;

interface Asked {
  /** the host's claims on the service when it was asked; a host writes a claim whenever a task ends */
  claims: string;
  containers: EndedContainer[];
  error?: unknown;
}

export function searchEndedTasks(
  member: AskContext,
  serviceId: string,
  signal: AbortSignal,
): EndedTaskSearch {
  const asked = new Map<HostId, Asked>();

  async function ask(host: HostId, claims: string): Promise<void> {
    const before = asked.get(host)?.containers ?? [];
    asked.set(host, { claims, containers: before });
    try {
      asked.set(host, { claims, containers: await endedOn(member, serviceId, host, signal) });
    } catch (error) {
      asked.set(host, { claims, containers: before, error });
    }
  }

  return {
    async look() {
      const news = member.loop.read((state) => newsOf(state, serviceId));
      const due = news.filter(({ host, claims }) => asked.get(host)?.claims !== claims);
      await Promise.all(due.map(({ host, claims }) => ask(host, claims)));
    },
    found: (state) =>
      [...asked].flatMap(([host, { containers }]) =>
        containers.map((container) => sourceOf(state, host, container)),
      ),
    silent: (slot) =>
      member.loop.read((state) => {
        const away = unreachableTaskHosts(state, serviceId, slot).map((host) => [host, AWAY] as const);
        const errors = [...asked].map(([host, { error }]) => [host, error] as const);
        const task = state.services.get(serviceId)?.name ?? '';
        return [...away, ...errors]
          .filter(([, error]) => error !== undefined)
          .map(([hostId, error]) => ({ task, host: hostName(state, hostId), hostId, error }));
      }),
  };
}

/** Lists the hosts that should answer, each with its present claims on the service. */
function newsOf(state: State, service: string): { host: HostId; claims: string }[] {
  return knownHosts(state)
    .filter((host) => host === state.self || ['alive', 'suspect'].includes(hostState(state, host)))
    .map((host) => {
      const rows = claimsOfOrigin(state.table, host).filter(({ row }) => slotService(row.id) === service);
      return { host, claims: rows.map(({ row }) => `${row.epoch}.${row.seq}`).join(' ') };
    });
}

async function endedOn(
  member: AskContext,
  service: string,
  host: HostId,
  signal: AbortSignal,
): Promise<EndedContainer[]> {
  if (host === member.identity.host) return ownEndedContainers(member.loop.read, service, signal);
  const late = AbortSignal.any([signal, AbortSignal.timeout(ASK_MS)]);
  const stream = await openCallTo(member, host, late);
  return withTimeout(fetchEndedContainers(stream, service, calledHostOf(member, host)), late, () =>
    timeoutError(ASK_MS),
  );
}

const isLatest = (service: Service | undefined, generation: string): boolean =>
  service !== undefined && service.next?.spec === undefined && service.generation === generation;

const sourceOf = (
  state: State,
  hostId: HostId,
  { slot, container, containerId, endedMs, generation, isStopping }: EndedContainer,
): TaskContainer => ({
  task: taskName(state, slot),
  taskId: taskIdOfContainer(slot, container),
  serviceId: slotService(slot),
  claim: claimId(slot, generation),
  state: isStopping ? 'stopping' : 'finished',
  host: hostName(state, hostId),
  hostId,
  container,
  containerId,
  sinceMs: endedMs,
  isLatest: isLatest(state.services.get(slotService(slot)), generation),
});
