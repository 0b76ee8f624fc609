import type { HostRequirement } from '../../base/engine.ts';
import { parseMountRequirement } from '../../model/services/shared-folders.ts';
import type { HostNeeds, PlacementFilter, StaticHostFacts, TaskRequest } from './filter.ts';

/** Refuses a host that lacks a file, device, runtime or processor which the task needs. */
export const requirementsFilter: PlacementFilter<StaticHostFacts, HostNeeds> = {
  name: 'things',
  outranksData: true,
  refuse: ({ lacks }, { requirements: needed }) => {
    const missing = needed.find((requirement) => lacks.includes(requirement));
    return missing === undefined ? null : refusalOf(missing);
  },
};

const refusalOf = (requirement: HostRequirement): string =>
  `has no ${inWords(requirement).replace(/^(the|an?) /, '')}`;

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
  const missing = needed.find((requirement) => reason === refusalOf(requirement));
  return missing && `no ${isAll ? '' : 'reachable '}host has ${inWords(missing)}`;
}
