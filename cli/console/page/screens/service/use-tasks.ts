/** Joins the live tasks of some services with those that must be asked for: stopping ones, and on request exited ones. */
import { useEffect } from 'preact/hooks';
import type { ServiceInfo, TaskInfo } from '../../../../../protocol/base/contract/api.ts';
import { mesh } from '../../connection/index.ts';
import { useCall } from '../../parts/index.ts';

/** The live state does not tell when a stopping task ends. */
const AGAIN_MS = 2_000;

export function useTasks(services: readonly ServiceInfo[], all: boolean) {
  const ids = new Set(services.map(({ id }) => id));
  const live = mesh.value?.tasks.filter(({ serviceId }) => ids.has(serviceId)) ?? [];
  const query = { service: [...ids].join(), all, old: true };
  const { data, error, reload } = useCall('GET /tasks', ids.size > 0 ? { query } : null, [
    live.map(({ key, state, containerId }) => key + state + containerId).join(),
  ]);
  const stopping = data?.filter(({ state }) => state === 'stopping') ?? [];
  useEffect(() => {
    const timer = stopping.length > 0 ? setTimeout(reload, AGAIN_MS) : undefined;
    return () => clearTimeout(timer);
  }, [data]);
  const others = live.filter((task) => !stopping.some(({ containerId }) => containerId === task.containerId));
  const tasks: TaskInfo[] = (all && data) || [...others, ...stopping];
  return { tasks, error: all ? error : undefined, reload };
}
