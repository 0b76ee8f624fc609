/** A part of a stack is at another site than the rest, or than the stack names, and will not return by itself (rule C63). */

import {
  hostsAt,
  namedSite,
  preferredSite,
  type StackVolume,
  stackVolumesOf,
} from '../../auction/placement/stack-site.ts';
import { straysOf, takersAt } from '../../auction/placement/strays.ts';
import { movingWith, whyNoRoom } from '../../auction/placement/volume-users.ts';
import { isFolder } from '../../base/formats/folder.ts';
import { STACK_SITE_LABEL } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import { shellWord } from '../../base/text/shell-word.ts';
import { hasSites } from '../../membership/verdict/sites.ts';
import { hostWord, liveHosts } from '../../membership/verdict/view.ts';
import { isOperator } from '../../model/objects/readers.ts';
import { isJob, isOneOff, type Service } from '../../model/services/read.ts';
import { refuseFolders } from '../../model/volumes/movable.ts';

/** Returns the commands that bring these volumes to a site, as far as they would work now. */
export function movesTo(state: State, volumes: readonly StackVolume[], site: string): string[] {
  const live = liveHosts(state);
  const moved = new Set<string>();
  const commands: string[] = [];
  for (const { volume, host } of volumes) {
    if (moved.has(volume) || !live.includes(host) || !isOperator(state, host)) continue;
    const users = movingWith(state, volume);
    const together = users.flatMap(({ names }) => names);
    for (const name of together) moved.add(name);
    if (!together.includes(volume)) continue;
    const folders = together.filter(isFolder);
    const to = hostsAt(state, site).find(
      (one) =>
        live.includes(one) &&
        !refuseFolders(state, folders, [host, one]) &&
        !whyNoRoom(state, one, users, folders),
    );
    if (to) commands.push(`shoal volume move ${shellWord(volume)} --to ${hostWord(state, to)}`);
  }
  return commands;
}

const isUp = (state: State, site: string): boolean =>
  hostsAt(state, site).some((host) => liveHosts(state).includes(host));

/** Returns the volumes that are not at the site where the stack belongs, once they could go there. */
function dataApart(state: State, service: Service): { away: StackVolume[]; site: string } {
  const volumes = stackVolumesOf(state, service);
  const [first = ''] = volumes.map(({ site }) => site).sort();
  const site = namedSite(state, service) ?? preferredSite(state, service) ?? first;
  return { away: isUp(state, site) ? volumes.filter((one) => one.site !== site) : [], site };
}

/** While the site is down, its tasks are meant to run elsewhere. */
function hasLastingStray(state: State, service: Service): boolean {
  const site = isJob(service.spec) ? null : preferredSite(state, service);
  if (site === null || !isUp(state, site)) return false;
  return straysOf(state, service, site).some(
    ({ claim, stays, isUnderWay }) =>
      !isUnderWay && (stays !== null || takersAt(state, service, claim.row.id, site).length === 0),
  );
}

/** Returns the site that the service names, if no host is there, as after a restore on new hosts. */
const missingSite = (state: State, service: Service): string | undefined =>
  namedSite(state, service) === null ? service.spec.Labels?.[STACK_SITE_LABEL] : undefined;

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
  if (missing) return `shoal host add USER@HOST --site ${shellWord(missing)}`;
  const moves = services.flatMap((service) => {
    const { away, site } = dataApart(state, service);
    return movesTo(state, away, site);
  });
  if (moves.length > 0) return [...new Set(moves)].join(' && ');
  const stray = services.find((service) => hasLastingStray(state, service));
  return stray ? `shoal why ${stray.name}` : 'shoal volume ls';
}

export const splitStack = {
  subjects,
  text: (stacks: string): string =>
    `data or tasks of ${stacks} are away from the stack's site, and do not return by themselves`,
  fix,
};
