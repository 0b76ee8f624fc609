/** Reads single parts of a service's specification and rows. */

import type { Dependency } from '../../base/contract/services.ts';
import type { PortConfig, ServiceMode, ServiceSpec } from '../../base/contract/spec.ts';
import { readDependsOn } from '../../base/formats/depends-on.ts';
import { DEPENDS_ON_LABEL, ONE_OFF_LABEL, RUN_POLICY_LABEL } from '../../base/formats/labels.ts';
import { formatStamp } from '../../base/time.ts';
import type { RowEntry } from '../../rows/records/kind.ts';
import type { ServiceBody } from '../../rows/records/service.ts';
import { latestEntry, type Table } from '../../rows/records/table.ts';
import type { Service } from './read.ts';

export const DIGEST_PIN_GROUP = 'Pin';

/** The task template, with the image's digest if that was found after the template was written. */
export function pinnedTemplate(table: Table, id: string, task: RowEntry<ServiceBody>): unknown {
  const pin = latestEntry(table, 'service', id, DIGEST_PIN_GROUP)?.body.value;
  const template = task.body.value;
  if (!isPlainObject(pin) || pin['of'] !== stampOfEntry(task) || !isPlainObject(template)) return template;
  const container = template['ContainerSpec'];
  return isPlainObject(container)
    ? { ...template, ContainerSpec: { ...container, Image: pin['image'] } }
    : template;
}

export const stampOfEntry = ({ row }: RowEntry<ServiceBody>): string => formatStamp(row.hlc, row.origin);

/** Returns the specification of the release that waits, or else the present one. */
export const latestSpec = ({ spec, next }: Service): ServiceSpec => next?.spec ?? spec;

export const currentAndNextSpecs = ({ spec, next }: Service): ServiceSpec[] =>
  next?.spec ? [spec, next.spec] : [spec];

export const isPlainObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

type Moded = Pick<ServiceSpec, 'Mode'>;

/** Clients may send null for the modes that a service does not have. */
export const isGlobal = ({ Mode }: Moded): boolean => (Mode?.Global ?? Mode?.GlobalJob ?? null) !== null;
/**
 * True for the modes `replicated-job` and `global-job`, which every scheduled job has. Services of other
 * modes may be jobs too.
 */
export const hasJobMode = ({ Mode }: Moded): boolean =>
  (Mode?.ReplicatedJob ?? Mode?.GlobalJob ?? null) !== null;

/** True if the specification itself says that its tasks run to their end: by its mode, or by `runs`. */
export const isDeclaredJob = (spec: ServiceSpec): boolean =>
  hasJobMode(spec) || spec.Labels?.[RUN_POLICY_LABEL] !== undefined;

/** True for a command of `shoal run`. */
export const isOneOff = ({ spec }: { spec: ServiceSpec }): boolean =>
  spec.Labels?.[ONE_OFF_LABEL] !== undefined;

/**
 * Ignores `runs`, because the answer decides the addresses and anonymous volumes that stored services already
 * have.
 */
export const isJobModeOrOneOff = (service: { spec: ServiceSpec }): boolean =>
  hasJobMode(service.spec) || isOneOff(service);

export const declaredDependencies = ({ Labels }: ServiceSpec): Dependency[] =>
  readDependsOn(Labels?.[DEPENDS_ON_LABEL] ?? '') ?? [];

/** True if this service waits until the named one has completed. */
export const awaitsCompletion = (spec: ServiceSpec, name: string): boolean =>
  declaredDependencies(spec).some(
    ({ service, condition }) => service === name && condition === 'service_completed_successfully',
  );

export const modeOf = (spec: Moded) =>
  `${isGlobal(spec) ? 'global' : 'replicated'}${hasJobMode(spec) ? '-job' : ''}` as const;

export function replicasOf({ Mode }: Moded): number {
  const job = Mode?.ReplicatedJob;
  return job ? (job.TotalCompletions ?? job.MaxConcurrent ?? 1) : (Mode?.Replicated?.Replicas ?? 1);
}

/** The number of tasks that may run at a time. */
export const concurrencyOf = ({ Mode }: Moded): number =>
  Mode?.ReplicatedJob ? Math.max(1, Mode.ReplicatedJob.MaxConcurrent ?? 1) : Number.POSITIVE_INFINITY;

/** The mode of the service with another number of tasks. */
export const modeScaledTo = ({ Mode }: Moded, tasks: number): ServiceMode =>
  Mode?.ReplicatedJob
    ? { ReplicatedJob: { ...Mode.ReplicatedJob, TotalCompletions: tasks } }
    : { Replicated: { Replicas: tasks } };
export const portsOf = (spec: ServiceSpec): PortConfig[] => spec.EndpointSpec?.Ports ?? [];

/** Ports that are open on every host, whatever host the tasks run on. */
export const ingressPortsOf = (spec: Pick<ServiceSpec, 'EndpointSpec'>): PortConfig[] =>
  (spec.EndpointSpec?.Ports ?? []).filter((port) => port.PublishMode !== 'host');

export const UPDATE_CONFIG_GROUP = 'UpdateConfig';

/** True if the specification itself asks for a restart after any exit, as `restart: always` does. */
export const asksRestartAlways = ({ TaskTemplate: { RestartPolicy } }: ServiceSpec): boolean =>
  Boolean(RestartPolicy) && (RestartPolicy?.Condition ?? 'any') === 'any';
