/** Applies `restore --host OLD=NEW` to a backup: the new host takes the place of a lost one with another name. Pure. */
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { ApiError } from '../../base/api-error.ts';
import type { Present } from './change.ts';
import type { StoredBackup } from './request.ts';

const NAMES_HOST = /^(\s*node\.hostname\s*[=!]=\s*)(\S+)\s*$/;

/** Returns none for a list of a wrong shape, which the deploy refuses later. */
function constraintsOf(spec: ServiceSpec): string[] {
  const given: unknown = spec.TaskTemplate?.Placement?.Constraints;
  return Array.isArray(given) && given.every((text) => typeof text === 'string') ? given : [];
}

/** `OLD=` says that no host takes the place of OLD, so its settings are not missed. */
export function withRenamedHosts(
  stored: StoredBackup,
  pairs: readonly string[],
  present: readonly Present[],
): StoredBackup {
  const names = new Map(pairs.map((pair) => readPair(stored, pair, present)));
  const renamed = (name: string): string => names.get(name) || name;
  const withNames = (spec: ServiceSpec): ServiceSpec => {
    const Constraints = constraintsOf(spec).map((text) => {
      const [, start, name = ''] = NAMES_HOST.exec(text) ?? [];
      return names.get(name) ? `${start}${renamed(name)}` : text;
    });
    if (Constraints.length === 0) return spec;
    const { TaskTemplate } = spec;
    const Placement = { ...TaskTemplate.Placement, Constraints };
    return { ...spec, TaskTemplate: { ...TaskTemplate, Placement } };
  };
  return {
    ...stored,
    services: stored.services.map((service) => ({ ...service, spec: withNames(service.spec) })),
    hosts: stored.hosts
      .filter(({ name }) => names.get(name) !== '')
      .map((host) => ({ ...host, name: renamed(host.name) })),
    volumes: stored.volumes?.map((volume) => ({ ...volume, hostName: renamed(volume.hostName) })),
  };
}

function readPair(stored: StoredBackup, pair: string, present: readonly Present[]): [string, string] {
  const wrong = (why: string) => new ApiError('BAD_REQUEST', `--host ${pair}: ${why}`);
  const [, old, fresh] = /^([^=]+)=([^=]*)$/.exec(pair) ?? [];
  if (old === undefined || fresh === undefined)
    throw wrong('use OLD=NEW, the name of a lost host and that of its replacement');
  const known = new Set([
    stored.host,
    ...stored.hosts.map(({ name }) => name),
    ...(stored.volumes ?? []).map(({ hostName }) => hostName),
    ...stored.services.flatMap(({ spec }) =>
      constraintsOf(spec).flatMap((text) => NAMES_HOST.exec(text)?.[2] ?? []),
    ),
  ]);
  if (!known.has(old)) throw wrong(`the backup has no host ${old}, only ${[...known].sort().join(', ')}`);
  if (fresh !== '' && !present.some(({ name }) => name === fresh))
    throw wrong(`the mesh has no host ${fresh}: add it first`);
  return [old, fresh];
}
