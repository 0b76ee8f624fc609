/** Refuses a deploy that asks for standby copies which could never take over, and tells what the hosts cannot give it yet (rule F1). */

import type { Failure } from '../contract/errors.ts';
import type { DeployResult } from '../contract/results.ts';
import type { ServiceSpec } from '../contract/spec.ts';
import { chooseKeepers, whyTooFew } from '../data/standby/choose.ts';
import { askedVolumes, setsOf, type VolumeSet } from '../data/standby/sets.ts';
import { momentNotes } from '../data/standby/together.ts';
import { homeOf } from '../data/volumes/home.ts';
import { madeOf, sourcesOf } from '../data/volumes/of-slot.ts';
import { specsAfter } from '../data/volumes/search.ts';
import { planOf } from '../data/volumes/standbys.ts';
import type { Command } from '../input.ts';
import { presentHosts } from '../membership/view.ts';
import { isOperator } from '../objects/readers.ts';
import { isGlobal } from '../services/read.ts';
import { failure } from '../shared/errors.ts';
import { isFolder } from '../shared/folder.ts';
import { FENCED_LABEL, MAX_PAUSE_LABEL, STANDBY_LABEL } from '../shared/labels.ts';
import { failoverOf, readStandbyLabels } from '../shared/standby.ts';
import type { State } from '../state.ts';

export function refuseStandbys(state: State, command: Command): Failure | null {
  // Do not check a restore: its services have run before.
  if (command.command !== 'deploy' || command.exact) return null;
  const has = (label: string): boolean =>
    command.services.some((spec) => spec?.Labels?.[label] !== undefined);
  if (![STANDBY_LABEL, FENCED_LABEL, MAX_PAUSE_LABEL].some(has)) return null;
  for (const spec of specsAfter(state, command)) {
    const fault = faultOf(spec);
    if (fault !== null) return failure('BAD_SPEC', `service ${spec.Name}: ${fault}`);
  }
  return null;
}

function faultOf(spec: ServiceSpec): string | null {
  const asked = readStandbyLabels(spec.Labels);
  if (typeof asked === 'string') return asked;
  const [first] = asked.keys();
  if (first === undefined) return null;
  if (isGlobal(spec))
    return `a global service has ${first} on each host, so no standby can take over: remove \`copies\`, or use replicas`;
  const made = madeOf(spec);
  const [driven] =
    made.find(([name, driver]) => driver && (asked.has(name) || sourcesOf(spec).includes(name))) ?? [];
  if (driven !== undefined)
    return `${driven} has a driver or driver options, so no standby could take over its task: make it a plain volume, or remove \`copies\``;
  const folder = sourcesOf(spec).find(isFolder);
  if (folder !== undefined)
    return `bind mount ${folder} belongs to its host, so no standby could take over its task: make it a volume or read-only, or remove \`copies\``;
  const unknown = [...asked.keys()].find((name) => !sourcesOf(spec).includes(name));
  return unknown === undefined
    ? null
    : `label ${STANDBY_LABEL} names ${unknown}, which is none of its volumes`;
}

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
  const owner = homeOf(state, first);
  if (!settings || owner === null) return [];
  const keepers = chooseKeepers(state, set, settings, owner, planOf(state, first)?.keepers ?? []);
  const isFew = presentHosts(state).length < 3;
  const hasOperator = keepers.length === 0 || keepers.some((host) => isOperator(state, host));
  const failover = `\`failover: ${failoverOf(settings)}\``;
  const manual = `only \`shoal volume use\` takes over${settings.isFenced ? ', and nothing is frozen' : ''}`;
  return [
    whyTooFew(state, set, settings, owner, keepers),
    fixed.length > 0 && `its tasks also need ${fixed.join(', ')}, which no standby has`,
    settings.isAuto && isFew && `${failover} needs three hosts: until then ${manual}`,
    settings.isAuto &&
      !isFew &&
      !hasOperator &&
      `${failover} needs a standby on an operator host, and none suits: ${manual}`,
    settings.isAuto &&
      !settings.isFenced &&
      `with ${failover} an owner that is cut off goes on taking writes, which a takeover gives up: \`failover: fenced\` freezes it`,
  ].flatMap((text) => (text ? `${volumes.join(', ')}: ${text}` : []));
}
