/** Says which of the standby copies that a deploy asks for the hosts cannot give it yet (rule F1). */

import { chooseStandbyHosts, whyTooFew } from '../../auction/standby/choose.ts';
import { askedVolumes, setsOf, type VolumeSet } from '../../auction/standby/sets.ts';
import { momentNotes } from '../../auction/standby/together.ts';
import { failoverOf } from '../../base/formats/standby.ts';
import type { State } from '../../base/state.ts';
import { presentHosts } from '../../membership/verdict/view.ts';
import { isOperator } from '../../model/objects/readers.ts';
import { failoverCommand } from '../../model/volumes/failover-name.ts';
import { homeOf } from '../../model/volumes/home.ts';
import { planOf } from '../../model/volumes/standbys.ts';
import { movesIn } from '../../views/risks/scattered-data.ts';
import type { NotedStep } from './note.ts';

const serviceOf = (state: State, { result, held }: NotedStep) =>
  state.services.get(result?.id ?? held?.id ?? '');

export function unfencedNotes(state: State, step: NotedStep): string[] {
  const service = serviceOf(state, step);
  const sets = service ? setsOf(state, askedVolumes(state, service)) : [];
  return sets.flatMap(({ volumes, settings }) =>
    settings?.isAuto && !settings.isFenced
      ? `${volumes.join(', ')}: with \`failover: ${failoverOf(settings)}\` a disconnected primary keeps accepting writes, which a failover loses: \`failover: fenced\` pauses it`
      : [],
  );
}

export function standbyNotes(state: State, step: NotedStep): string[] {
  const service = serviceOf(state, step);
  const sets = service ? setsOf(state, askedVolumes(state, service)) : [];
  if (!service || sets.length === 0) return [];
  const moments = momentNotes(state, service.stack, movesIn(state, [service])).map(({ text }) => text);
  return [...sets.flatMap((set) => notesOf(state, set)), ...moments];
}

function notesOf(state: State, set: VolumeSet): string[] {
  const { volumes, fixed, settings } = set;
  const [first = ''] = volumes;
  const primary = homeOf(state, first);
  if (!settings || primary === null) return [];
  const standbyHosts = chooseStandbyHosts(state, set, settings, primary, planOf(state, first)?.keepers ?? []);
  const isFew = presentHosts(state).length < 3;
  const hasOperator = standbyHosts.length === 0 || standbyHosts.some((host) => isOperator(state, host));
  const failover = `\`failover: ${failoverOf(settings)}\``;
  const manual = `you can only fail over manually with \`${failoverCommand(state, first)}\`${settings.isFenced ? ', and fencing is off' : ''}`;
  return [
    whyTooFew(state, set, settings, primary, standbyHosts),
    fixed.length > 0 && `its tasks also need ${fixed.join(', ')}, which no standby has`,
    settings.isAuto && isFew && `${failover} needs three hosts: until then ${manual}`,
    settings.isAuto &&
      !isFew &&
      !hasOperator &&
      `${failover} needs a standby on an operator host, and none is suitable: ${manual}`,
  ].flatMap((text) => (text ? `${volumes.join(', ')}: ${text}` : []));
}
