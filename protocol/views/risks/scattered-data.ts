/** The protected volumes of a stack are on several hosts, and a move would bring them together (rule D33). */

import { whyCannotRunVolumeTasks } from '../../auction/placement/volume-users.ts';
import type { AdvisedMove } from '../../auction/standby/together.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { hostArgument, liveHosts } from '../../membership/verdict/view.ts';
import type { Service } from '../../model/services/read.ts';
import {
  companionSets,
  homeOfSet,
  protectedVolumeSets,
  type StackVolumeSet,
  sameImageSets,
} from '../backups/companions.ts';

export function colocationMoves(state: State, services: readonly Service[]): AdvisedMove[] {
  const stacks = new Set(services.flatMap(({ stack }) => stack ?? []));
  return [...stacks].flatMap((stack) => {
    const sets = protectedVolumeSets(state, stack);
    return sets.flatMap((set) => moveOf(state, set, sets) ?? []);
  });
}

/** Returns a move that would work. Of two sets, only one is advised to move to the other. */
function moveOf(state: State, own: StackVolumeSet, sets: readonly StackVolumeSet[]): AdvisedMove | undefined {
  const from = homeOfSet(state, own);
  const [volume] = own.volumes;
  if (from === undefined || volume === undefined) return undefined;
  const mates = companionSets(own, sets);
  const group = sets.filter((set) => set === own || mates.includes(set));
  const hosts = liveHosts(state).filter((host) => group.some((set) => homeOfSet(state, set) === host));
  if (hosts.length < 2 || !hosts.includes(from)) return undefined;
  const movable = group.filter((set) => set.fixed.length === 0 && sameImageSets(set, sets).length === 0);
  const choices = hosts.map((to) => {
    const coming = thoseThatFit(state, movable, to);
    const present = group.filter((set) => homeOfSet(state, set) === to);
    return { to, coming, total: present.length + coming.length };
  });
  const [best] = choices.sort(
    (a, b) => b.total - a.total || a.coming.length - b.coming.length || (a.to < b.to ? -1 : 1),
  );
  return best?.coming.includes(own) ? { volume, to: best.to } : undefined;
}

/** Returns sets of other hosts whose tasks this host could run all at once. */
function thoseThatFit(state: State, sets: readonly StackVolumeSet[], host: HostId): StackVolumeSet[] {
  const fitting: StackVolumeSet[] = [];
  for (const set of sets.filter((one) => homeOfSet(state, one) !== host)) {
    const users = [...fitting, set].flatMap((one) => one.users);
    if (whyCannotRunVolumeTasks(state, host, users) === null) fitting.push(set);
  }
  return fitting;
}

export const scatteredDataRisk = {
  subjects: (state: State, services: readonly Service[]): string[] =>
    colocationMoves(state, services).map(({ volume }) => volume),
  text: (volumes: string): string =>
    `the data of ${volumes} is on another host than the rest of its stack, so it may not match after a failover or restore`,
  fix: (volumes: string[], state: State): string =>
    colocationMoves(state, [...state.services.values()])
      .filter(({ volume }) => volumes.includes(volume))
      .map(({ volume, to }) => shoalCommand('volume', 'move', volume, '--to', hostArgument(state, to)))
      .join(' && '),
};
