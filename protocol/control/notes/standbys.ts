/** Says which of the standby copies that a deploy asks for the hosts cannot give it yet (rule F1). */

import { chooseStandbyHosts, whyTooFewStandbys } from '../../auction/standby/choose.ts';
import { type VolumeSet, volumeSetsOf, volumesWantingStandby } from '../../auction/standby/sets.ts';
import { splitSyncWarnings } from '../../auction/standby/together.ts';
import { failoverModeOf } from '../../base/formats/standby.ts';
import type { State } from '../../base/state.ts';
import { presentHosts } from '../../membership/verdict/view.ts';
import { isOperator } from '../../model/objects/readers.ts';
import { failoverCommand } from '../../model/volumes/failover-name.ts';
import { volumeHome } from '../../model/volumes/home.ts';
import { standbyPlan } from '../../model/volumes/standbys.ts';
import { colocationMoves } from '../../views/risks/scattered-data.ts';
import type { StepWithResult } from './note.ts';

const serviceOf = (state: State, { result, held }: StepWithResult) =>
  state.services.get(result?.id ?? held?.id ?? '');

export function unfencedFailoverNotes(state: State, step: StepWithResult): string[] {
  const service = serviceOf(state, step);
  const sets = service ? volumeSetsOf(state, volumesWantingStandby(state, service)) : [];
  return sets.flatMap(({ volumes, settings }) =>
    settings?.isAuto && !settings.isFenced
      ? `${volumes.join(', ')}: with \`failover: ${failoverModeOf(settings)}\` a disconnected primary keeps accepting writes, which a failover loses: \`failover: fenced\` pauses it`
      : [],
  );
}

export function weakStandbyNotes(state: State, step: StepWithResult): string[] {
  const service = serviceOf(state, step);
  const sets = service ? volumeSetsOf(state, volumesWantingStandby(state, service)) : [];
  if (!service || sets.length === 0) return [];
  const moments = splitSyncWarnings(state, service.stack, colocationMoves(state, [service])).map(
    ({ text }) => text,
  );
  return [...sets.flatMap((set) => notesOf(state, set)), ...moments];
}

function notesOf(state: State, set: VolumeSet): string[] {
  const { volumes, fixed, settings } = set;
  const [first = ''] = volumes;
  const primary = volumeHome(state, first);
  if (!settings || primary === null) return [];
  const standbyHosts = chooseStandbyHosts(
    state,
    set,
    settings,
    primary,
    standbyPlan(state, first)?.keepers ?? [],
  );
  const isFew = presentHosts(state).length < 3;
  const hasOperator = standbyHosts.length === 0 || standbyHosts.some((host) => isOperator(state, host));
  const failover = `\`failover: ${failoverModeOf(settings)}\``;
  const manual = `you can only fail over manually with \`${failoverCommand(state, first)}\`${settings.isFenced ? ', and fencing is off' : ''}`;
  return [
    whyTooFewStandbys(state, set, settings, primary, standbyHosts),
    fixed.length > 0 && `its tasks also need ${fixed.join(', ')}, which no standby has`,
    settings.isAuto && isFew && `${failover} needs three hosts: until then ${manual}`,
    settings.isAuto &&
      !isFew &&
      !hasOperator &&
      `${failover} needs a standby on an operator host, and none is suitable: ${manual}`,
  ].flatMap((text) => (text ? `${volumes.join(', ')}: ${text}` : []));
}
