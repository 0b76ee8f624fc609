/**
 * The texts of a service that may have templates: variables, the host name, labels of containers, and mounts.
 */
import type { TaskTemplate } from '../../base/contract/spec.ts';
import { mountTemplateFault, templateFault } from '../../base/formats/templates.ts';
import { isPlainObject } from './parts.ts';

const mountsIn = ({ ContainerSpec }: TaskTemplate): Record<string, unknown>[] => {
  const mounts = ContainerSpec['Mounts'];
  return Array.isArray(mounts) ? mounts.filter(isPlainObject) : [];
};

const textsOf = (task: TaskTemplate): string[] => {
  const { Env, Hostname, Labels } = task.ContainerSpec;
  // A member may have stored any value as the hostname.
  const name = typeof Hostname === 'string' ? Hostname : '';
  return [...(Env ?? []), name, ...Object.values(Labels ?? {}), ...textsIn(task, 'Target')];
};

const textsIn = (task: TaskTemplate, key: 'Source' | 'Target'): string[] =>
  mountsIn(task).flatMap((mount) => (typeof mount[key] === 'string' ? mount[key] : []));

/** Returns one line about the first template that no host could fill in, or null. */
export const placeholderFault = (task: TaskTemplate): string | null =>
  [
    ...textsOf(task).map(templateFault),
    ...textsIn(task, 'Source').map((source) => templateFault(source) ?? mountTemplateFault(source)),
  ].find((fault) => fault !== undefined) ?? null;
