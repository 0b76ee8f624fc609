/**
 * Adds to starting tasks what their hosts say of them. Hosts are asked in the background, so a slow host
 * delays no answer.
 */
import type { TaskInfo } from '../../../protocol/base/contract/api.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { slotOf } from '../../../protocol/base/slot.ts';
import {
  type SlotStartProgress,
  type StartProgressContext,
  startProgressCall,
} from '../../between/calls/activity.ts';
import type { AskContext } from '../../between/calls/ask-hosts.ts';

export interface ProgressGatherContext extends AskContext, Omit<StartProgressContext, 'loop'> {}

/** Shortest time between two questions to a host, however many commands wait. */
const AGAIN_MS = 1_000;
/** Timeout of a question, and the age at which an answer is dropped. */
const ASK_MS = 4_000;

interface Heard {
  askAt: number;
  heardAt: number;
  tasks: SlotStartProgress[];
}

const heardBy = new WeakMap<ProgressGatherContext, Map<HostId, Heard>>();

async function ask(member: ProgressGatherContext, host: HostId, heard: Heard): Promise<void> {
  heard.askAt = Number.POSITIVE_INFINITY;
  const [asked] = await startProgressCall.ask(member, [host], ASK_MS, {});
  if (asked && 'answer' in asked) Object.assign(heard, { heardAt: performance.now(), tasks: asked.answer });
  heard.askAt = performance.now() + AGAIN_MS;
}

export function withStartProgress(member: ProgressGatherContext, tasks: TaskInfo[]): TaskInfo[] {
  const hosts = heardBy.getOrInsertComputed(member, () => new Map());
  const now = performance.now();
  return tasks.map((task) => {
    const { hostId, state, serviceId } = task;
    if (hostId === null || !['pulling', 'starting', 'unhealthy'].includes(state)) return task;
    const heard = hosts.getOrInsertComputed(hostId, () => ({ askAt: now, heardAt: now, tasks: [] }));
    if (now >= heard.askAt) void ask(member, hostId, heard);
    const found = heard.tasks.find(({ slot }) => slot === slotOf(serviceId, task.slot));
    if (!found || now - heard.heardAt > ASK_MS) return task;
    const { slot: _, ...activity } = found;
    return { ...task, activity };
  });
}
