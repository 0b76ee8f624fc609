/** Finds the services that get the new images of one tag together, and says why some may not (rule I1). */
import type { AutoUpdateSettings } from '../../base/contract/auto-update.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { AUTO_UPDATE_OFF, readAutoUpdateLabel } from '../../base/formats/auto-update.ts';
import { httpCheckOf } from '../../base/formats/check.ts';
import { familiarImageName, isImageId, withoutDigest } from '../../base/formats/image-name.ts';
import { AUTO_UPDATE_LABEL, PULL_POLICY_LABEL } from '../../base/formats/labels.ts';
import { STACK_LABEL } from '../../base/formats/spec.ts';
import type { State } from '../../base/state.ts';
import { hasBuiltImage } from '../services/options/built.ts';
import { awaitsCompletion } from '../services/parts.ts';
import { hasJobMode, isOneOff, type Service } from '../services/read.ts';
import { writesData } from '../volumes/of-slot.ts';

interface Specified {
  spec: ServiceSpec;
}

/**
 * All services of a stack with one tag, of which at least one has the label. A service without a stack is a
 * set of its own.
 */
export interface AutoUpdateSet<T extends Specified = Service>
  extends Omit<AutoUpdateSettings, 'withVolumes'> {
  tag: string;
  stack: string | null;
  members: T[];
}

export const serviceImage = ({ spec }: Specified): string => spec.TaskTemplate.ContainerSpec.Image;
const tagOf = (service: Specified): string => familiarImageName(withoutDigest(serviceImage(service)));
const labelOf = ({ spec }: Specified): string | undefined => spec.Labels?.[AUTO_UPDATE_LABEL];
const stackOf = ({ spec }: Specified): string | null => spec.Labels?.[STACK_LABEL] ?? null;
const mayFollow = (service: Specified): boolean => labelOf(service) !== AUTO_UPDATE_OFF && !isOneOff(service);

export const asksForAutoUpdates = (service: Specified): boolean =>
  labelOf(service) !== undefined && mayFollow(service);

const settingsOf = (service: Specified): AutoUpdateSettings | null =>
  readAutoUpdateLabel(labelOf(service) ?? '');

export function groupAutoUpdateSets<T extends Specified>(services: readonly T[]): AutoUpdateSet<T>[] {
  if (!services.some(asksForAutoUpdates)) return [];
  const keyOf = (one: T): string => `${stackOf(one) ?? `/${one.spec.Name}`} ${tagOf(one)}`;
  const sorted = services.filter(mayFollow).sort((a, b) => (a.spec.Name < b.spec.Name ? -1 : 1));
  return [...Map.groupBy(sorted, keyOf).values()].flatMap((members) => {
    const [first] = members;
    const settings = members.flatMap((one) => settingsOf(one) ?? []);
    if (!first || settings.length === 0) return [];
    const everyMs = Math.min(...settings.map((one) => one.everyMs));
    const minAgeMs = Math.max(...settings.map((one) => one.minAgeMs));
    return { tag: tagOf(first), stack: stackOf(first), members, everyMs, minAgeMs };
  });
}

export const autoUpdateSets = ({ services }: State): AutoUpdateSet[] =>
  groupAutoUpdateSets([...services.values()]);

/**
 * True for the job modes, and for a service that another member waits for to complete, such as a migration.
 * It ignores `runs`: a run that failed under 0.7 would otherwise roll its whole set back after the upgrade.
 */
export const hasJobModeOrIsAwaited = ({ spec }: Specified, members: readonly Specified[]): boolean =>
  hasJobMode(spec) || members.some((other) => awaitsCompletion(other.spec, spec.Name));

function hasHealthCheck({ spec }: Specified): boolean {
  const [kind = 'NONE'] = spec.TaskTemplate.ContainerSpec.Healthcheck?.Test ?? [];
  return kind !== 'NONE' || httpCheckOf(spec) !== undefined;
}

/**
 * Returns one line on a member that must not be updated automatically, and on how to fix that; null if there
 * is none.
 */
export function autoUpdateSetFault({ members }: AutoUpdateSet<Specified>): string | null {
  const isChecked = members.some(hasHealthCheck);
  for (const member of members) {
    const isUnchecked = asksForAutoUpdates(member) && !hasHealthCheck(member);
    const fault =
      isUnchecked && !(isChecked && hasJobModeOrIsAwaited(member, members))
        ? 'it has no health check to detect a broken image: add `healthcheck` with a `test`, or `x-shoal: {check: PATH}`'
        : (imageFault(member) ?? dataFault(member));
    if (fault) return autoUpdateRefusal(member, members, fault);
  }
  return null;
}

export function autoUpdateRefusal(member: Specified, members: readonly Specified[], fault: string): string {
  const { Name } = member.spec;
  if (asksForAutoUpdates(member)) return `service ${Name} cannot be updated automatically, since ${fault}`;
  const asking = members.find(asksForAutoUpdates)?.spec.Name;
  return `service ${Name} has the same image as ${asking} and would be updated with it, but ${fault}, or exclude it with \`x-shoal: {update: false}\``;
}

function imageFault(member: Specified): string | null {
  if (hasBuiltImage(member.spec))
    return 'its image is built and not in a registry: push it, and remove `build`';
  if (member.spec.Labels?.[PULL_POLICY_LABEL] === 'never')
    return 'hosts never pull its image: remove `pull_policy: never`';
  return tagOf(member).includes('@') || isImageId(tagOf(member)) ? AUTO_UPDATE_PINNED_FAULT : null;
}

export const AUTO_UPDATE_PINNED_FAULT =
  'its image is pinned to a digest, which never changes: use only a tag';

const dataFault = (member: Specified): string | null =>
  writesData(member) && !settingsOf(member)?.withVolumes
    ? 'it writes to volumes, and a rollback does not undo changes to data: accept that with `x-shoal: {update: {with_volumes: true}}`'
    : null;
