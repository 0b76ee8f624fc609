/** Gives the states of tasks, hosts and services a tone and a word. */
import type { HostInfo, HostState, ServiceInfo, TaskState } from '../../../../protocol/contract/api.ts';

export type Tone = 'ok' | 'busy' | 'warn' | 'bad' | 'idle';

export const TASK_TONES: Record<TaskState, Tone> = {
  pending: 'warn',
  bidding: 'busy',
  pulling: 'busy',
  starting: 'busy',
  running: 'ok',
  unhealthy: 'bad',
  finished: 'idle',
  failed: 'bad',
  stopped: 'idle',
  stopping: 'idle',
  lost: 'bad',
};

const HOSTS: Record<HostState, [Tone, string]> = {
  alive: ['ok', 'alive'],
  unknown: ['warn', 'not heard yet'],
  suspect: ['warn', 'may be down'],
  stalled: ['warn', 'stalled'],
  'agent-down': ['warn', 'agent down'],
  failed: ['bad', 'failed'],
  left: ['idle', 'left'],
};

export function hostTone({ state, availability, engine }: HostInfo): [Tone, string] {
  if (state !== 'alive') return HOSTS[state];
  if (engine === 'gone') return ['bad', 'engine down'];
  return availability === 'active' ? HOSTS.alive : ['idle', availability === 'drain' ? 'drained' : 'paused'];
}

export function serviceTone({
  running,
  desired,
  update,
  wentBack,
  mode,
  message,
}: ServiceInfo): [Tone, string] {
  const counts = `${running}/${desired}`;
  if (update === 'paused') return ['warn', `${counts}, update paused`];
  if (mode.endsWith('-job'))
    return message ? ['warn', 'job, not done'] : [running > 0 ? 'busy' : 'idle', 'job'];
  if (desired === 0) return ['idle', 'no tasks'];
  if (running === 0) return ['bad', `${counts} running`];
  if (update === 'updating') return ['busy', `${counts}, updating`];
  if (wentBack) return ['warn', `${counts}, rolled back`];
  return [running < desired ? 'warn' : 'ok', `${counts} running`];
}
