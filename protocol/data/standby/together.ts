/** Joins the sets of one stack, so that a database and its uploads are copied in one pause and take over from one moment (rule F9). */
import type { HostId } from '../../identity.ts';
import { hostName, hostWord, presentHosts } from '../../membership/view.ts';
import type { State } from '../../state.ts';
import { sameValue } from '../../wire/same.ts';
import { homeOf } from '../volumes/home.ts';
import { planOf } from '../volumes/standbys.ts';
import { whyUnfit } from './choose.ts';
import { askedVolumes, setOf, setsOf, type VolumeSet } from './sets.ts';

const homeOfSet = (state: State, { volumes: [first = ''] }: VolumeSet): HostId | null => homeOf(state, first);

function stackOf({ users }: VolumeSet): string | null {
  const [first = null, ...others] = new Set(users.map(({ service }) => service.stack));
  return others.length === 0 ? first : null;
}

const setsOfStack = (state: State, stack: string): VolumeSet[] =>
  setsOf(
    state,
    [...state.services.values()]
      .flatMap((one) => (one.stack === stack ? askedVolumes(state, one) : []))
      .sort(),
  ).filter((set) => stackOf(set) === stack);

export const united = (sets: readonly VolumeSet[]): VolumeSet => ({
  users: sets.flatMap(({ users }) => users),
  volumes: sets.flatMap(({ volumes }) => volumes).sort(),
  fixed: sets.flatMap(({ fixed }) => fixed).sort(),
  settings: sets[0]?.settings ?? null,
});

/** Returns why these sets of one host and with equal settings stay apart, or null. */
function whyApart(state: State, sets: readonly VolumeSet[]): string | null {
  if (sets.some(({ volumes }) => volumes.some((volume) => planOf(state, volume)?.isApart)))
    return 'their joint pause would be too long: `shoal host volumes` or `max_pause` makes it fit';
  const others = presentHosts(state).filter((host) => host !== homeOfSet(state, sets[0]!));
  const keepers = (set: VolumeSet): number =>
    Math.min(set.settings?.copies ?? 0, others.filter((host) => whyUnfit(state, set, host) === null).length);
  const joint = keepers(united(sets));
  return sets.every((set) => keepers(set) === joint)
    ? null
    : 'no other host meets the constraints of all their services';
}

/** Returns the sets that are copied in one pause with that of this volume, which comes first. */
export function setsWith(state: State, volume: string): [VolumeSet, ...VolumeSet[]] {
  const own = setOf(state, volume);
  const stack = own.settings && own.volumes.includes(volume) ? stackOf(own) : null;
  const others = (stack === null ? [] : setsOfStack(state, stack)).filter(
    (set) =>
      !set.volumes.includes(volume) &&
      homeOfSet(state, set) === homeOfSet(state, own) &&
      sameValue(set.settings, own.settings),
  );
  return others.length > 0 && whyApart(state, [own, ...others]) === null ? [own, ...others] : [own];
}

export const jointSetOf = (state: State, volume: string): VolumeSet => united(setsWith(state, volume));

const imageOf = ({ users }: VolumeSet) => users[0]?.service.spec.TaskTemplate.ContainerSpec.Image;

/** Names the volumes of a stack that would take over from different moments. Replicas and members of a quorum are meant to be apart. */
export function momentNotes(state: State, stack: string | null): { volumes: string[]; text: string }[] {
  const [first, ...others] = stack === null ? [] : setsOfStack(state, stack);
  const home = first && homeOfSet(state, first);
  if (!first || !home) return [];
  const [volume = ''] = first.volumes;
  const joint = jointSetOf(state, volume).volumes;
  return others.flatMap((set) => {
    const [other = ''] = set.volumes;
    const there = homeOfSet(state, set);
    if (there === null || joint.includes(other) || imageOf(set) === imageOf(first)) return [];
    const alike = [first, ...others].filter(
      (one) => homeOfSet(state, one) === home && sameValue(one.settings, set.settings),
    );
    const move = `\`shoal volume move ${other} --to ${hostWord(state, home)}\``;
    const why = !sameValue(set.settings, first.settings)
      ? `their settings differ: make them equal${there === home ? '' : `, and run ${move}`}`
      : there === home
        ? whyApart(state, alike)
        : `they lie on ${hostName(state, home)} and ${hostName(state, there)}: ${move} gives them one`;
    return {
      volumes: [volume, other],
      text: `${volume} and ${other} take over from different moments, since ${why}`,
    };
  });
}
