/** A need is a feature of shoal that a service requires of its host. A service is stored with a constraint for each of its needs, and a host lists the needs that it meets (rule D10). Clients never see these constraints. Only the needs of the overlay network differ between hosts. The others belong to the stored form of a service: hosts compare that form at each deploy, and would take a service without them for a changed one. */

import type { Config } from '../../base/config.ts';
import type { ServiceSpec, TaskTemplate } from '../../base/contract/spec.ts';
import { NEEDS_LABEL, ONE_OFF_LABEL } from '../../base/formats/labels.ts';
import { sameValue } from '../../base/wire/same.ts';
import { isEnclosed } from './attachments.ts';
import { plainConstraint, storedConstraint } from './constraints/parse.ts';
import { CLONES } from './options/clone.ts';
import { OPTION_NEEDS, optionNeedsOf } from './options/index.ts';
import { hasAnonymousVolumes } from './options/mounts.ts';
import { isJob, sharedPortsOf } from './parts.ts';
import { scheduleOf } from './schedule.ts';
import { usesTemplates } from './templates.ts';

const ONE_OFF = 'run';
const JOBS = 'jobs';
const SCHEDULES = 'schedule';
const TEMPLATES = 'templates';
const PLACEMENT = 'placement';
const ANONYMOUS = 'anonymous_volumes';
const INTERNAL = 'internal';

/** A host lists this if it gives and takes tasks when other hosts join or return (rule C41). No service needs it. */
export const REBALANCING = 'rebalancing';

/** Need of ports that are open on every host. Hosts without the overlay network do not meet it. */
export const EVERY_HOST = 'ports_on_every_host';

const NEEDS = [
  ...OPTION_NEEDS,
  ONE_OFF,
  JOBS,
  INTERNAL,
  PLACEMENT,
  TEMPLATES,
  EVERY_HOST,
  'update_config',
  'domains',
  ANONYMOUS,
  SCHEDULES,
];

/** No service needs these features. A member of a release that is too old gives standbys and duties only to hosts that list them. */
const ABILITIES = ['trusted-proxies', 'duties', 'backups', 'standbys', 'drills'];

/** Returns the needs that this host meets. Without the overlay network others could not reach its containers for their ports. */
export const metNeeds = ({ network, rebalances }: Config): string[] => [
  ...NEEDS.filter((need) => network !== null || (need !== EVERY_HOST && need !== CLONES)),
  ...ABILITIES,
  ...(rebalances ? [REBALANCING] : []),
  ...(network ? ['service_addresses'] : []),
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
