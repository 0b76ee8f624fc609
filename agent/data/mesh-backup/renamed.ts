/**
 * Fits a backup to new hosts. By `--host OLD=NEW`, a new host takes the place of a lost one with another
 * name. Pure.
 */

import type { HostInBackup } from '../../../protocol/base/contract/api.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import {
  HOST_SITE_LABEL,
  PUBLIC_ADDRESS_LABEL,
  RUNS_PROXY_LABEL,
} from '../../../protocol/base/formats/labels.ts';
import { isOlderVersion } from '../../../protocol/base/formats/releases.ts';
import { ApiError } from '../../base/api-error.ts';
import { type CurrentHost, findCurrentHost } from './change.ts';
import type { ParsedStateBackup } from './request.ts';

const NAMES_HOST = /^(\s*node\.hostname\s*[=!]=\s*)(\S+)\s*$/;

/** Returns no constraints if the list is malformed. The deploy refuses it later. */
function constraintsOf(spec: ServiceSpec): string[] {
  const given: unknown = spec.TaskTemplate?.Placement?.Constraints;
  return Array.isArray(given) && given.every((text) => typeof text === 'string') ? given : [];
}

/**
 * `OLD=` says that no host takes the place of OLD, so its settings are dropped. `all`: the backups that are
 * restored together.
 */
export function withRenamedHosts(
  stored: ParsedStateBackup,
  pairs: readonly string[],
  present: readonly CurrentHost[],
  all: readonly ParsedStateBackup[] = [stored],
): ParsedStateBackup {
  const names = new Map(pairs.map((pair) => readPair(all, pair, present)));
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

const hostsIn = (stored: ParsedStateBackup): string[] => [
  stored.host,
  ...stored.hosts.map(({ name }) => name),
  ...(stored.volumes ?? []).map(({ hostName }) => hostName),
  ...stored.services.flatMap(({ spec }) =>
    constraintsOf(spec).flatMap((text) => NAMES_HOST.exec(text)?.[2] ?? []),
  ),
];

function readPair(
  all: readonly ParsedStateBackup[],
  pair: string,
  present: readonly CurrentHost[],
): [string, string] {
  const wrong = (why: string) => new ApiError('BAD_REQUEST', `--host ${pair}: ${why}`, 'wrong-host');
  const [, old, fresh] = /^([^=]+)=([^=]*)$/.exec(pair) ?? [];
  if (old === undefined || fresh === undefined)
    throw wrong('use OLD=NEW, the name of a lost host and that of its replacement');
  const known = new Set(all.flatMap(hostsIn));
  if (!known.has(old)) throw wrong(`the backup has no host ${old}, only ${[...known].sort().join(', ')}`);
  if (fresh !== '' && !present.some(({ name }) => name === fresh))
    throw wrong(`the mesh has no host ${fresh}: add it first`);
  return [old, fresh];
}

/**
 * For a backup of another mesh, drops public addresses, sites and drains. They describe machines that this
 * mesh does not have (rule D38).
 */
export function dropForeignHostSettings(stored: ParsedStateBackup, mesh: string): ParsedStateBackup {
  if (stored.mesh === mesh) return stored;
  const hosts = stored.hosts.flatMap((host) => {
    const { [PUBLIC_ADDRESS_LABEL]: _address, [HOST_SITE_LABEL]: _site, ...labels } = host.labels;
    return host.isPaused || Object.keys(labels).length > 0 ? { ...host, labels, availability: null } : [];
  });
  return { ...stored, hosts };
}

/** Before 0.9 a worker without the label ran a proxy, so a removal from then must not end one (rule E8). */
export function keepProxyLabels(stored: ParsedStateBackup, held: readonly HostInBackup[]): ParsedStateBackup {
  if (!isOlderVersion(stored.shoal, '0.9')) return stored;
  const hosts = stored.hosts.map((host) => {
    const { [RUNS_PROXY_LABEL]: saved, ...labels } = host.labels;
    const id = findCurrentHost(held, host)?.id;
    const now = held.find((one) => one.id === id)?.labels[RUNS_PROXY_LABEL];
    return saved === null && now?.toLowerCase() === 'true' ? { ...host, labels } : host;
  });
  return { ...stored, hosts };
}
