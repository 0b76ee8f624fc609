/** Gives the states of tasks, hosts and services a tone and a word. */

import type {
  HostInfo,
  HostState,
  ServiceInfo,
  TaskInfo,
  TaskState,
} from '../../../../protocol/base/contract/api.ts';
import type { DomainOrPortHealth } from '../../../../protocol/base/contract/status.ts';
import { autoscaleSuffix } from '../../../../protocol/base/words/autoscale.ts';
import { isFailedJobResult } from '../../../../protocol/base/words/job-words.ts';
import { SHUTDOWN_STATE_WORDS } from '../../../../protocol/base/words/shutdown.ts';
import { strainText } from '../../../../protocol/base/words/strain.ts';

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

export const HEALTH_TONES: Record<DomainOrPortHealth['health'], Tone> = {
  serving: 'ok',
  'at-risk': 'warn',
  failing: 'bad',
  down: 'bad',
  stopped: 'idle',
};

const HOSTS: Record<HostState, [Tone, string]> = {
  alive: ['ok', 'alive'],
  unknown: ['warn', 'not reached yet'],
  suspect: ['warn', 'may be down'],
  stalled: ['warn', 'stalled'],
  'agent-down': ['warn', 'agent down'],
  failed: ['bad', 'failed'],
  left: ['idle', 'left'],
};

export function hostTone(host: HostInfo): [Tone, string] {
  const { state, condition, strain, shutdown, availability, engine } = host;
  if (shutdown) return ['warn', SHUTDOWN_STATE_WORDS[shutdown]];
  if (state !== 'alive') return HOSTS[state];
  if (engine === 'gone') return ['bad', 'engine down'];
  if (condition === 'stalled') return HOSTS.stalled;
  if (availability !== 'active') return ['idle', availability === 'drain' ? 'drained' : 'paused'];
  return condition === 'strained' ? ['warn', `alive, ${strainText(strain)}`] : HOSTS.alive;
}

/** `running` of a job counts its finished tasks too, so only the tasks tell whether it has ended. */
function jobTone(desired: number, tasks: readonly TaskInfo[]): [Tone, string] {
  const finished = tasks.filter(({ state, isFormer }) => state === 'finished' && !isFormer).length;
  if (tasks.some(({ state, isFormer }) => state === 'failed' && !isFormer)) return ['bad', 'job has failed'];
  if (finished >= desired) return ['idle', 'job has finished'];
  const isAtWork = tasks.some(({ state }) => state === 'running' || TASK_TONES[state] === 'busy');
  return [isAtWork ? 'busy' : 'warn', `job, ${finished}/${desired} finished`];
}

function scheduleTone(
  { desired, lastResult, nextRun }: ServiceInfo,
  tasks: readonly TaskInfo[],
): [Tone, string] {
  if (desired > 0) return jobTone(desired, tasks);
  if (isFailedJobResult(lastResult)) return ['bad', 'last run has failed'];
  if (!nextRun) return ['idle', 'no run is scheduled'];
  return ['idle', lastResult ? 'scheduled, last run succeeded' : 'scheduled, no run yet'];
}

/**
 * `tasks`: those of the service. `silent`: names of the hosts that are not heard, whose tasks may have ended.
 */
export function serviceTone(
  service: ServiceInfo,
  tasks: readonly TaskInfo[],
  silent: ReadonlySet<string | null>,
): [Tone, string] {
  if (service.stopped) return [service.stopped === 'stopping' ? 'busy' : 'idle', service.stopped];
  if (service.schedule !== undefined) return scheduleTone(service, tasks);
  const { running, desired, update, wentBack, mode } = service;
  const counts = `${running}/${desired}${autoscaleSuffix(service.autoscale)}`;
  if (update === 'paused') return ['warn', `${counts}, update stopped`];
  if (desired === 0) return ['idle', 'no tasks'];
  const hasFinished = tasks.length > 0 && tasks.every(({ state }) => state === 'finished');
  if (mode.endsWith('-job') || hasFinished) return jobTone(desired, tasks);
  if (running === 0) return ['bad', `${counts} running`];
  if (service.notListening) return ['warn', `${counts}, not listening`];
  if (update === 'updating') return ['busy', `${counts}, updating`];
  if (service.keepsCrashing) return ['warn', `${counts}, keeps crashing`];
  if (service.releaseFault) return ['warn', `${counts}, requests failing`];
  if (wentBack) return ['warn', `${counts}, rolled back`];
  const unsure = tasks.filter(({ state, host }) => state === 'running' && silent.has(host)).length;
  if (unsure > 0) return ['warn', `${counts}, ${unsure} unconfirmed`];
  return [running < desired ? 'warn' : 'ok', `${counts} running`];
}

export const hasJobMode = ({ mode }: ServiceInfo): boolean => mode.endsWith('-job');
export const isGlobal = ({ mode }: ServiceInfo): boolean => mode.startsWith('global');
