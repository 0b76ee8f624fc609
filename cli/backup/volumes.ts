/** Finds out which volumes of a backup the mesh does not know, and which services must wait for their data. Pure. */
import type { Backup } from '../../protocol/contract/api.ts';
import type { ServiceSpec } from '../../protocol/contract/spec.ts';
import { type Change, findPresent, type Policy, type Present, verdict } from './change.ts';
import type { StoredBackup } from './file.ts';

export const volumeChange = (
  { volumes = [] }: StoredBackup,
  at: number,
  held: Pick<Backup, 'volumes'>,
  present: readonly Present[],
  policy: Policy,
): Change => {
  const { name, host, hostName, stamp } = volumes[at]!;
  const change = { type: 'volume' as const, name, at, differs: [], detail: null };
  const now = held.volumes?.find((volume) => volume.name === name);
  if (now?.host === host) return { ...change, action: 'same' };
  const found = findPresent(present, { id: host, name: hostName });
  if (!found) {
    const detail = `its data is on ${hostName}, which the mesh does not have: restore again once ${hostName} has joined`;
    return { ...change, action: 'impossible', detail };
  }
  if (!now) return { ...change, action: 'create', host: found.id };
  const differs = found.id === now.host ? [] : ['host'];
  return { ...change, action: verdict(differs, stamp, now.stamp, policy), differs, host: found.id };
};

const sourcesOf = (spec: ServiceSpec): string[] => {
  const mounts: unknown = spec.TaskTemplate?.ContainerSpec?.['Mounts'];
  return Array.isArray(mounts) ? mounts.flatMap((mount) => (mount?.Source ? String(mount.Source) : [])) : [];
};

/**
 * Returns the service at position `at`, and the services to create that share a volume with it. They are created
 * together: otherwise the first service's replicas would each get their own volume.
 */
export const withSharers = (
  { services }: StoredBackup,
  at: number,
  changes: readonly Change[],
): ServiceSpec[] => {
  const { spec } = services[at]!;
  const sources = sourcesOf(spec);
  const sharers = changes
    .filter((change) => change.type === 'service' && change.action === 'create' && change.at !== at)
    .map((change) => services[change.at]!.spec)
    .filter((other) => sourcesOf(other).some((source) => sources.includes(source)));
  return [spec, ...sharers];
};

/** Returns the first of `volumes` that the service mounts. Each replica has its own volume: `data`, `data.2` ... */
export const volumeOf = (spec: ServiceSpec, volumes: Iterable<string>): string | undefined => {
  const sources = sourcesOf(spec);
  return [...volumes].find((name) =>
    sources.some((source) => name === source || name.replace(/\.\d+$/, '') === source),
  );
};
