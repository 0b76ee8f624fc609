import type { HostRequirement } from '../../base/engine.ts';
import { parseMountRequirement } from '../../model/services/shared-folders.ts';
import type { HostNeeds, PlacementFilter, StaticHostFacts, TaskRequest } from './filter.ts';

/** Refuses a host that lacks a file, device, runtime or processor which the task needs. */
export const requirementsFilter: PlacementFilter<StaticHostFacts, HostNeeds> = {
  name: 'things',
  outranksData: true,
  refuse: ({ lacks }, { requirements: needed }) => {
    const missing = needed.filter((requirement) => lacks.includes(requirement));
    return missing.length === 0 ? null : refusalOf(missing);
  },
};

/** Refuses a host that has an empty folder in place of the task's files (rule D25). */
export const emptyFolderFilter: PlacementFilter = {
  name: requirementsFilter.name,
  refuse: (candidate, { service }) => candidate.folderEmptied?.(service) ?? null,
};

const noneOf = (requirement: HostRequirement): string =>
  `no ${inWords(requirement).replace(/^(the|an?) /, '')}`;

const refusalOf = (missing: readonly HostRequirement[]): string => `has ${missing.map(noneOf).join(' and ')}`;

function inWords(requirement: HostRequirement): string {
  const at = requirement.indexOf(':');
  const [kind, name] = [requirement.slice(0, at), requirement.slice(at + 1)];
  if (kind === 'path') return name;
  if (kind === 'mount') return `the mounted shared folder ${parseMountRequirement(name).path}`;
  if (kind === 'gpu') return 'a GPU';
  return kind === 'platform' ? `support for the platform ${name}` : `the ${kind} ${name}`;
}

/**
 * Turns the reason for which `refuse` left out every host into one line, such as `no host has /dev/ttyUSB0`.
 * `isAll`: no host is away that might meet the requirement.
 */
export function unmetRequirementMessage(
  { requirements: needed }: Pick<TaskRequest, 'requirements'>,
  reason: string,
  isAll: boolean,
): string | undefined {
  const missing = needed.filter((requirement) => `${reason} and `.includes(` ${noneOf(requirement)} and `));
  if (reason !== refusalOf(missing)) return undefined;
  return `no ${isAll ? '' : 'reachable '}host has ${missing.map(inWords).join(' or ')}`;
}
