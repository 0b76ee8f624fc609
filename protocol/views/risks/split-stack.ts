/**
 * A part of a stack is at another site than the rest, or than the stack names, and will not return by itself
 * (rule C63).
 */

import {
  configuredSite,
  hostsAtSite,
  preferredSite,
  stackVolumeSites,
  type VolumeSite,
} from '../../auction/placement/stack-site.ts';
import { eligibleHostsAtSite, strayReplicas } from '../../auction/placement/strays.ts';
import { tasksMovingWith, whyCannotRunVolumeTasks } from '../../auction/placement/volume-users.ts';
import { isBindPath } from '../../base/formats/folder.ts';
import { STACK_SITE_LABEL } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { hasSites } from '../../membership/verdict/sites.ts';
import { hostArgument, liveHosts } from '../../membership/verdict/view.ts';
import { isOperator } from '../../model/objects/readers.ts';
import { hasJobMode, isOneOff, type Service } from '../../model/services/read.ts';
import { refuseUnmovable } from '../../model/volumes/movable.ts';

/** Returns the commands that bring these volumes to a site, as far as they would work now. */
export function moveCommandsToSite(state: State, volumes: readonly VolumeSite[], site: string): string[] {
  const live = liveHosts(state);
  const moved = new Set<string>();
  const commands: string[] = [];
  for (const { volume, host } of volumes) {
    if (moved.has(volume) || !live.includes(host) || !isOperator(state, host)) continue;
    const users = tasksMovingWith(state, volume);
    const together = users.flatMap(({ names }) => names);
    for (const name of together) moved.add(name);
    if (!together.includes(volume)) continue;
    const folders = together.filter(isBindPath);
    const to = hostsAtSite(state, site).find(
      (one) =>
        live.includes(one) &&
        !refuseUnmovable(state, folders, [host, one]) &&
        !whyCannotRunVolumeTasks(state, one, users, folders),
    );
    if (to) commands.push(shoalCommand('volume', 'move', volume, '--to', hostArgument(state, to)));
  }
  return commands;
}

const isUp = (state: State, site: string): boolean =>
  hostsAtSite(state, site).some((host) => liveHosts(state).includes(host));

/** Returns the volumes that are not at the site where the stack belongs, once they could go there. */
function dataApart(state: State, service: Service): { away: VolumeSite[]; site: string } {
  const volumes = stackVolumeSites(state, service);
  const [first = ''] = volumes.map(({ site }) => site).sort();
  const site = configuredSite(state, service) ?? preferredSite(state, service) ?? first;
  return { away: isUp(state, site) ? volumes.filter((one) => one.site !== site) : [], site };
}

/** While the site is down, its tasks are meant to run elsewhere. */
function hasLastingStray(state: State, service: Service): boolean {
  const site = hasJobMode(service.spec) ? null : preferredSite(state, service);
  if (site === null || !isUp(state, site)) return false;
  return strayReplicas(state, service, site).some(
    ({ claim, stays, isUnderWay }) =>
      !isUnderWay && (stays !== null || eligibleHostsAtSite(state, service, claim.row.id, site).length === 0),
  );
}

/** Returns the site that the service names, if no host is there, as after a restore on new hosts. */
const missingSite = (state: State, service: Service): string | undefined =>
  configuredSite(state, service) === null ? service.spec.Labels?.[STACK_SITE_LABEL] : undefined;

const subjectOf = ({ stack, name }: Service): string => stack ?? name;

function subjects(state: State, services: readonly Service[]): string[] {
  const isSplit = (service: Service): boolean =>
    hasSites(state) && (dataApart(state, service).away.length > 0 || hasLastingStray(state, service));
  return services.filter((service) => missingSite(state, service) || isSplit(service)).map(subjectOf);
}

function fix(stacks: string[], state: State): string {
  const services = [...state.services.values()].filter(
    (one) => stacks.includes(subjectOf(one)) && !isOneOff(one),
  );
  const [missing] = services.flatMap((service) => missingSite(state, service) ?? []);
  if (missing) return shoalCommand('host', 'add', 'USER@HOST', '--site', missing);
  const moves = services.flatMap((service) => {
    const { away, site } = dataApart(state, service);
    return moveCommandsToSite(state, away, site);
  });
  if (moves.length > 0) return [...new Set(moves)].join(' && ');
  const stray = services.find((service) => hasLastingStray(state, service));
  return stray ? shoalCommand('why', stray.name) : 'shoal volume ls';
}

export const stackAcrossSitesRisk = {
  subjects,
  text: (stacks: string): string =>
    `data or tasks of ${stacks} are away from the stack's site, and do not return by themselves`,
  fix,
};
