/** Picks the parts of `--json` documents that must be the same as in an earlier release's answers. */
import type { HostInfo, ServiceDetail, TaskInfo } from '../../../protocol/base/contract/api.ts';

/** A service has this key only shortly after a deploy. */
const TRANSIENT_KEY = 'trialEndsAt';

/** The task of a host that stays away becomes pending, and then lacks the keys that describe a container. */
const hasLostContainer = (now: object, before: object): boolean =>
  Reflect.get(now, 'state') === 'pending' && Reflect.get(before, 'state') === 'running';

/** Paths of keys in `before` that `now` lacks. Of lists only the first items are compared. */
export const missingIn = (now: unknown, before: unknown, path = ''): string[] => {
  if (typeof before !== 'object' || before === null || now === null) return [];
  if (typeof now !== 'object' || now === undefined) return [path];
  // A strain tells how busy the machine was at that moment.
  if (hasLostContainer(now, before) || path.endsWith('.strain')) return [];
  const entries = Object.entries(Array.isArray(before) ? before.slice(0, 1) : before);
  return entries
    .filter(([key]) => key !== TRANSIENT_KEY)
    .flatMap(([key, value]) =>
      key in now ? missingIn(Reflect.get(now, key), value, `${path}.${key}`) : [`${path}.${key}`],
    );
};

export const lasting = ({ data }: { data: unknown }): unknown => {
  const { id, name, version, createdAt, updatedAt, spec } = (data as { object: ServiceDetail }).object;
  return { id, name, version, createdAt, updatedAt, spec };
};
export const settings = ({ data }: { data: unknown }): unknown =>
  (data as HostInfo[]).map(({ id, name, availability, labels }) => ({ id, name, availability, labels }));
export const tasksOf = ({ data }: { data: unknown }): TaskInfo[] => data as TaskInfo[];

/** Returns a copy that lacks these keys at every depth. */
export const without = (value: unknown, ...keys: string[]): unknown =>
  JSON.parse(JSON.stringify(value, (key, inner) => (keys.includes(key) ? undefined : inner)));

/**
 * Returns a service's specification without the ids of its secrets and configs, which a new mesh gives anew.
 */
export const specOf = ({ data }: { data: unknown }): unknown =>
  without((data as { object: ServiceDetail }).object.spec, 'SecretID', 'ConfigID');
