/** Says which of the standby copies that a deploy asks for the hosts cannot give it yet (rule F1). */

import { chooseStandbyHosts, whyTooFew } from '../../../auction/standby/choose.ts';
import { askedVolumes, setsOf, type VolumeSet } from '../../../auction/standby/sets.ts';
import { momentNotes } from '../../../auction/standby/together.ts';
import type { DeployResult } from '../../../base/contract/results.ts';
import { failoverOf } from '../../../base/formats/standby.ts';
import type { Command } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { presentHosts } from '../../../membership/verdict/view.ts';
import { isOperator } from '../../../model/objects/readers.ts';
import { failoverCommand } from '../../../model/volumes/failover-name.ts';
import { homeOf } from '../../../model/volumes/home.ts';
import { planOf } from '../../../model/volumes/standbys.ts';

/** Call this once the homes of a deploy are chosen. */
export function addStandbyNotes(state: State, command: Command, results: unknown): void {
  if (command.command !== 'deploy') return;
  const told = new Set<string>();
  for (const result of results as DeployResult[]) {
    const service = result.result === 'removed' ? undefined : state.services.get(result.id);
    const sets = service ? setsOf(state, askedVolumes(state, service)) : [];
    const moments = sets.length > 0 ? momentNotes(state, service?.stack ?? null).map(({ text }) => text) : [];
    const notes = [...sets.flatMap((set) => notesOf(state, set)), ...moments].filter(
      (note) => !told.has(note),
    );
    for (const note of notes) told.add(note);
    if (notes.length > 0) result.notes = [...(result.notes ?? []), ...notes];
  }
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
    settings.isAuto &&
      !settings.isFenced &&
      `with ${failover} a disconnected primary keeps accepting writes, which a failover loses: \`failover: fenced\` pauses it`,
  ].flatMap((text) => (text ? `${volumes.join(', ')}: ${text}` : []));
}
