import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { BindMountFindings, VolumeWriterContainer } from '../../base/engine.ts';
import { EXTERNAL_VOLUMES_LABEL } from '../../base/formats/labels.ts';
import { hasTemplate } from '../../base/formats/templates.ts';
import type { HostId } from '../../base/identity.ts';
import type { Command } from '../../base/input.ts';
import type { State } from '../../base/state.ts';
import { sortedNames } from '../../membership/verdict/view.ts';
import { isVolumeName } from '../../rows/records/volume.ts';
import { checkStoredSpec } from '../services/check.ts';
import { findService, isFailure } from '../services/find.ts';
import { isGlobal, modeScaledTo, replicasOf } from '../services/read.ts';
import { followedWriterFolders } from '../services/read-folders.ts';
import { unlistedDataPaths } from './folders.ts';
import { volumeHome } from './home.ts';
import {
  isVolumeOfSource,
  remoteVolumesOf,
  replicaVolumeName,
  storedSharing,
  volumeSources,
} from './of-slot.ts';
import { decideSharing } from './sharing.ts';

/** What the hosts have answered about their volumes, just before a command. */
export interface VolumeFindings {
  /** hosts that have a volume, by its name */
  found: Record<string, HostId[]>;
  /** hosts on which a volume that they have holds no data, by its name */
  empty?: Record<string, HostId[]>;
  /** `external` volumes of a deploy that no host has */
  absent?: string[];
  /** hosts that lack an `external` volume of a deploy, by its name */
  lacking?: Record<string, HostId[]>;
  /** volumes of Compose projects that have the key of a new volume, whatever the name of the project */
  ofCompose?: { name: string; host: HostId }[];
  /** folders of removed services in another checkout, whose host has answered that they hold no files */
  vacated?: string[];
  /** hosts that did not answer */
  silent: HostId[];
  /** running containers that write volumes of a deploy (rule D16) */
  writers?: (VolumeWriterContainer & { host: HostId })[];
  /** the bind mounts of a deploy (rules D25, D26) */
  folders?: (BindMountFindings & { host: HostId })[];
  /** hosts that did not answer about the bind mounts */
  unjudged?: HostId[];
}

/**
 * Returns the volumes that the command needs and that have no home yet. A global service has volumes on each
 * host, so it needs no search.
 */
export function volumesToFind(state: State, command: Command): string[] {
  const changed = specsChangedBy(state, command);
  const names = new Set(changed.map(({ Name }) => Name));
  const others = [...state.services.values()].filter(({ ownName }) => !names.has(ownName));
  const all = [...changed, ...others.map(({ spec }) => spec)];
  const needed = changed.filter((spec) => !isGlobal(spec)).flatMap((spec) => volumesIn(state, spec, all));
  // What the hosts have at a system path tells a deploy whether it holds data.
  const undecided = command.command === 'deploy' ? changed.flatMap(unlistedDataPaths) : [];
  const ofSystem = undecided.filter((path) => !hasTemplate(path));
  return [...new Set([...needed, ...changed.flatMap(followedWriterFolders), ...ofSystem])].filter(
    (name) => volumeHome(state, name) === null,
  );
}

/** Returns the hosts that have the volume, and data in it. */
export const hostsWithData = ({ found, empty }: VolumeFindings, name: string): HostId[] =>
  (found[name] ?? []).filter((host) => !empty?.[name]?.includes(host));

/**
 * Returns the `external` volumes of a deploy that have no record, so that a search must find them on some
 * host. A restore needs none, since it brings its own data.
 */
export function externalVolumesToFind(state: State, command: Command): string[] {
  if (command.command !== 'deploy' || command.exact) return [];
  const sources = specsChangedBy(state, command).flatMap(
    ({ Labels }) => Labels?.[EXTERNAL_VOLUMES_LABEL]?.split(',') ?? [],
  );
  const names = sources.map((source) => replicaVolumeName(source, 1));
  return [...new Set(names)].filter((name) => isVolumeName(name) && volumeHome(state, name) === null);
}

/** Returns all volumes of a deploy. The operator is warned of containers that write them now. */
export function volumesOfDeploy(state: State, command: Command): string[] {
  const specs = command.command === 'deploy' ? specsChangedBy(state, command) : [];
  return [...new Set(specs.flatMap((spec) => volumesIn(state, spec, specs)))];
}

/** Specifications that the command creates or changes, as far as volumes depend on them. */
export function specsChangedBy(state: State, command: Command): ServiceSpec[] {
  if (command.command === 'deploy')
    return command.services.flatMap((candidate) => {
      const checked = checkStoredSpec(candidate);
      return 'why' in checked ? [] : checked.spec;
    });
  if (command.command !== 'scale' && command.command !== 'update') return [];
  const service = findService(state, command.service);
  if (isFailure(service)) return [];
  const tasks = command.command === 'scale' ? command.replicas : command.change.replicas;
  return [{ ...service.spec, ...(tasks !== undefined && { Mode: modeScaledTo(service.spec, tasks) }) }];
}

function volumesIn(state: State, spec: ServiceSpec, all: ServiceSpec[]): string[] {
  const remote = remoteVolumesOf({ spec });
  return volumeSources(spec).flatMap((source) => {
    // Do not search for a volume on a file server: every host reaches the same files, whether its engine
    // lists the volume or not.
    if (remote.includes(replicaVolumeName(source, 1))) return [];
    // Hosts may have volumes of further replicas from an earlier mesh, which these replicas then keep.
    const isOne = storedSharing(state, source) !== null && decideSharing(state, source, all);
    const length = isOne ? Math.min(1, replicasOf(spec)) : replicasOf(spec);
    return Array.from({ length }, (_, at) => replicaVolumeName(source, at + 1));
  });
}

/** Names the hosts that may have older data of this service, one line for the operator. */
export function unansweredSearchNotes(
  state: State,
  spec: ServiceSpec,
  findings: VolumeFindings | undefined,
): string[] {
  if (!findings || findings.silent.length === 0) return [];
  const sources = volumeSources(spec);
  const isOfSpec = (name: string): boolean => sources.some((source) => isVolumeOfSource(source, name));
  const names = Object.keys(findings.found).filter((name) => isOfSpec(name) && !findings.found[name]?.length);
  if (names.length === 0) return [];
  const hosts = sortedNames(state, findings.silent);
  return [
    `${spec.Name}: ${hosts.join(', ')} did not answer, and may have data in ${names.join(', ')}: if so, switch to that data with \`shoal volume use\``,
  ];
}
