/** Finds the services that get the new images of one tag together, and says why some may not (rule I1). */
import type { UpdateSettings } from '../../base/contract/auto-update.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { readSettings, STAYS_OUT } from '../../base/formats/auto-update.ts';
import { checkOf } from '../../base/formats/check.ts';
import { familiarImage, isImageId, withoutDigest } from '../../base/formats/image-name.ts';
import { PULL_POLICY_LABEL, UPDATE_LABEL } from '../../base/formats/labels.ts';
import { STACK_LABEL } from '../../base/formats/spec.ts';
import type { State } from '../../base/state.ts';
import { isBuilt } from '../services/options/built.ts';
import { awaitsCompletion } from '../services/parts.ts';
import { isJob, isOneOff, type Service } from '../services/read.ts';
import { writesData } from '../volumes/of-slot.ts';

interface Specified {
  spec: ServiceSpec;
}

/** All services of a stack with one tag, of which at least one has the label. A service without a stack is a set of its own. */
export interface UpdateSet<T extends Specified = Service> extends Omit<UpdateSettings, 'withVolumes'> {
  tag: string;
  stack: string | null;
  members: T[];
}

export const imageOf = ({ spec }: Specified): string => spec.TaskTemplate.ContainerSpec.Image;
const tagOf = (service: Specified): string => familiarImage(withoutDigest(imageOf(service)));
const labelOf = ({ spec }: Specified): string | undefined => spec.Labels?.[UPDATE_LABEL];
const stackOf = ({ spec }: Specified): string | null => spec.Labels?.[STACK_LABEL] ?? null;
const mayFollow = (service: Specified): boolean => labelOf(service) !== STAYS_OUT && !isOneOff(service);

export const asksUpdates = (service: Specified): boolean =>
  labelOf(service) !== undefined && mayFollow(service);

const settingsOf = (service: Specified): UpdateSettings | null => readSettings(labelOf(service) ?? '');

export function setsAmong<T extends Specified>(services: readonly T[]): UpdateSet<T>[] {
  if (!services.some(asksUpdates)) return [];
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

export const updateSets = ({ services }: State): UpdateSet[] => setsAmong([...services.values()]);

/**
 * True for the job modes, and for a service that another member waits for to complete, such as a migration. It ignores `runs`:
 * a run that failed under 0.7 would otherwise roll its whole set back after the upgrade.
 */
export const runsToEnd = ({ spec }: Specified, members: readonly Specified[]): boolean =>
  isJob(spec) || members.some((other) => awaitsCompletion(other.spec, spec.Name));

function hasHealthCheck({ spec }: Specified): boolean {
  const [kind = 'NONE'] = spec.TaskTemplate.ContainerSpec.Healthcheck?.Test ?? [];
  return kind !== 'NONE' || checkOf(spec) !== undefined;
}

/** Returns one line on a member that must not be updated automatically, and on how to fix that; null if there is none. */
export function faultOf({ members }: UpdateSet<Specified>): string | null {
  const isChecked = members.some(hasHealthCheck);
  for (const member of members) {
    const isUnchecked = asksUpdates(member) && !hasHealthCheck(member);
    const fault =
      isUnchecked && !(isChecked && runsToEnd(member, members))
        ? 'it has no health check to detect a broken image: add `healthcheck` with a `test`, or `x-shoal: {check: PATH}`'
        : (imageFault(member) ?? dataFault(member));
    if (fault) return refusalText(member, members, fault);
  }
  return null;
}

export function refusalText(member: Specified, members: readonly Specified[], fault: string): string {
  const { Name } = member.spec;
  if (asksUpdates(member)) return `service ${Name} cannot be updated automatically, since ${fault}`;
  const asking = members.find(asksUpdates)?.spec.Name;
  return `service ${Name} has the same image as ${asking} and would be updated with it, but ${fault}, or exclude it with \`x-shoal: {update: false}\``;
}

function imageFault(member: Specified): string | null {
  if (isBuilt(member.spec)) return 'its image is built and not in a registry: push it, and remove `build`';
  if (member.spec.Labels?.[PULL_POLICY_LABEL] === 'never')
    return 'hosts never pull its image: remove `pull_policy: never`';
  return tagOf(member).includes('@') || isImageId(tagOf(member)) ? BY_DIGEST : null;
}

export const BY_DIGEST = 'its image is pinned to a digest, which never changes: use only a tag';

const dataFault = (member: Specified): string | null =>
  writesData(member) && !settingsOf(member)?.withVolumes
    ? 'it writes to volumes, and a rollback does not undo changes to data: accept that with `x-shoal: {update: {with_volumes: true}}`'
    : null;
