/**
 * Hosts of 0.1.0 ignore keys that they do not know. So a service that uses a newer option is stored with constraints that these
 * hosts cannot meet (rule D10). Clients never see these constraints.
 *
 * The constraints look like ones for a label of hosts, since older hosts refuse to change a service with any other kind.
 */

import type { Config } from '../config.ts';
import type { ServiceSpec, TaskTemplate } from '../contract/spec.ts';
import { DOMAINS, TRUSTED_PROXIES } from '../membership/proxies.ts';
import { NEEDS_LABEL, ONE_OFF_LABEL } from '../shared/labels.ts';
import { sameValue } from '../wire/same.ts';
import { isEnclosed } from './attachments.ts';
import { plainConstraint, storedConstraint } from './constraints/parse.ts';
import { CLONES } from './options/clone.ts';
import { OPTION_NEEDS, optionNeedsOf } from './options/index.ts';
import { hasAnonymousVolumes } from './options/mounts.ts';
import { isJob, sharedPortsOf } from './parts.ts';
import { scheduleOf } from './schedule.ts';
import { usesTemplates } from './templates.ts';

/** Need of a command of `shoal run`. Hosts of 0.1.0 could begin it twice, and have no output of ended containers (rule D13). */
const ONE_OFF = 'run';
/** Need of jobs. Hosts of 0.1.0 take them for services, and would run them again and again. */
const JOBS = 'jobs';
/** Need of scheduled jobs, which older hosts would run at once (rule J5). */
export const SCHEDULES = 'schedule';
/** Need of templates such as `{{.Task.Slot}}`, which hosts of 0.1.0 pass on to containers as they are. */
const TEMPLATES = 'templates';
/** Need of limits and preferences about where the replicas of a service run. */
const PLACEMENT = 'placement';

/** Need of volumes without a name. Older hosts would leave out all mounts of such a service. */
const ANONYMOUS = 'anonymous_volumes';

/** Stands for all that services can say about their updates. No service needs it, but hosts look whether others have it. */
export const UPDATES = 'update_config';

/** Stands for giving and taking tasks when hosts come (rule C41). No service needs it either. */
export const REBALANCING = 'rebalancing';

/** Stands for translating the addresses of services, and for serving metrics to services (rule L3). No service needs it either. */
export const SERVICE_ADDRESSES = 'service_addresses';

/** Stands for doing duties (rule U2). No service needs it either. */
export const DUTIES_NEED = 'duties';

/** Stands for making backups on a schedule (rule G1). No service needs it either. */
export const BACKUPS_NEED = 'backups';

/** Stands for sending and keeping standby copies (rule F2). No service needs it either. */
export const STANDBYS = 'standbys';

/** Stands for running drills, and for refusing commands that would end the isolation of a clone (rule Q3). No service needs it either. */
export const DRILLS = 'drills';

/** Need of services that must not reach out of the mesh. */
const INTERNAL = 'internal';

/** Need of ports that are open on every host. Hosts without the overlay network do not meet it either. */
export const EVERY_HOST = 'ports_on_every_host';

/** All that services may need and hosts of 0.1.0 cannot do. */
const NEEDS = [
  ...OPTION_NEEDS,
  ONE_OFF,
  JOBS,
  INTERNAL,
  PLACEMENT,
  TEMPLATES,
  EVERY_HOST,
  UPDATES,
  DOMAINS,
  ANONYMOUS,
  SCHEDULES,
];

/** Returns the needs that this host meets. Without the overlay network others could not reach its containers for their ports. */
export const metNeeds = ({ network, rebalances }: Config): string[] => [
  ...NEEDS.filter((need) => network !== null || (need !== EVERY_HOST && need !== CLONES)),
  TRUSTED_PROXIES,
  DUTIES_NEED,
  BACKUPS_NEED,
  STANDBYS,
  DRILLS,
  ...(rebalances ? [REBALANCING] : []),
  ...(network ? [SERVICE_ADDRESSES] : []),
];

const constraintFor = (need: string): string => `node.labels.${NEEDS_LABEL}==${need}`;
const OWN = new Set(NEEDS.map(constraintFor));

const needsOf = (task: TaskTemplate): string[] => [
  ...optionNeedsOf(task),
  ...(hasAnonymousVolumes(task) ? [ANONYMOUS] : []),
  ...(scheduleOf(task) ? [SCHEDULES] : []),
  ...(usesTemplates(task) ? [TEMPLATES] : []),
  ...(task.Placement?.MaxReplicas || task.Placement?.Preferences?.length ? [PLACEMENT] : []),
  ...(task.ContainerSpec.Labels?.[ONE_OFF_LABEL] === undefined ? [] : [ONE_OFF]),
];

/** The task template as it is stored. `spec`: the rest of its specification. */
export function withNeeds(
  task: TaskTemplate,
  spec: Pick<ServiceSpec, 'Mode' | 'Networks' | 'EndpointSpec'> = {},
): TaskTemplate {
  const needs = [
    ...needsOf(task),
    ...(isJob(spec) ? [JOBS] : []),
    ...(isEnclosed({ ...spec, TaskTemplate: task }) ? [INTERNAL] : []),
    ...(sharedPortsOf(spec).length > 0 ? [EVERY_HOST] : []),
  ].map(constraintFor);
  const plain = withoutNeeds(task);
  const Constraints = [...(plain.Placement?.Constraints ?? []).map(storedConstraint), ...needs];
  return Constraints.length === 0 ? plain : { ...plain, Placement: { ...plain.Placement, Constraints } };
}

/**
 * The task template as clients see it. Constraints that only a later version knows stay, because this version could not add them
 * again.
 */
export function withoutNeeds(task: TaskTemplate): TaskTemplate {
  // Other hosts' rows may contain null, which counts as absent.
  const { Constraints, ...placement } = task.Placement ?? {};
  const all = Constraints ?? [];
  const others = all.filter((text) => !OWN.has(text)).map(plainConstraint);
  if (sameValue(others, all)) return task;
  return { ...task, Placement: others.length > 0 ? { ...placement, Constraints: others } : placement };
}
