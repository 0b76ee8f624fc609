/** States as an icon and a word, and notices. */
import { computed } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import type { HostInfo, ServiceInfo, TaskInfo } from '../../../../protocol/base/contract/api.ts';
import { mesh } from '../connection/index.ts';
import { Icon } from './icon.tsx';
import { hostTone, serviceTone, TASK_TONES, type Tone } from './tones.ts';

interface Toned {
  tone: Tone;
  children: ComponentChildren;
}

export const State = ({ tone, children }: Toned) => (
  <span class={`state tone-${tone}`}>
    <Icon name={tone} />
    {children}
  </span>
);

/** The mesh counts a task as running while only the agent of its host is down, but nothing confirms that. */
export const TaskStatus = ({ state, host }: Pick<TaskInfo, 'state' | 'host'>) =>
  state === 'running' && silentHosts.value.has(host) ? (
    <span title="It was running, but its host is not responding">
      <State tone="warn">unconfirmed</State>
    </span>
  ) : (
    <State tone={TASK_TONES[state]}>{state}</State>
  );

export function HostStatus({ host }: { host: HostInfo }) {
  const [tone, word] = hostTone(host);
  return <State tone={tone}>{word}</State>;
}

export const tasksByService = computed(() =>
  Map.groupBy(mesh.value?.tasks ?? [], ({ serviceId }) => serviceId),
);

const silentHosts = computed(
  () =>
    new Set<string | null>(
      mesh.value?.hosts.filter(({ state }) => state !== 'alive').map(({ name }) => name),
    ),
);

export function ServiceStatus({ service }: { service: ServiceInfo }) {
  const [tone, word] = serviceTone(service, tasksByService.value.get(service.id) ?? [], silentHosts.value);
  return <State tone={tone}>{word}</State>;
}

export const Notice = ({ tone, children }: Toned) => (
  <div class={`notice tone-${tone}`} role={tone === 'bad' ? 'alert' : 'status'}>
    <Icon name={tone} />
    <div>{children}</div>
  </div>
);
