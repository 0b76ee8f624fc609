/**
 * Checks, before anything stops, that a deploy starts on all the data of the Compose project that it replaces
 * (rule D17).
 */

import { runningClaims } from '../../../auction/slots/slots.ts';
import type { Failure } from '../../../base/contract/errors.ts';
import type { ServiceDeployPlan } from '../../../base/contract/results.ts';
import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { failure } from '../../../base/failures/errors.ts';
import { readDependsOn } from '../../../base/formats/depends-on.ts';
import { isBindPath, isPathWithin, isSystemPath } from '../../../base/formats/folder.ts';
import { DEPENDS_ON_LABEL } from '../../../base/formats/labels.ts';
import type { DeployCommand } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { shoalCommand } from '../../../base/text/shell-word.ts';
import { readIfValid } from '../../../base/wire/shape.ts';
import { hostName } from '../../../membership/verdict/view.ts';
import { isFailure, serviceNamed } from '../../../model/services/find.ts';
import { containerJoins } from '../../../model/services/options/joins.ts';
import { isAnonymousMount, mountsOption, type SpecMount } from '../../../model/services/options/mounts.ts';
import { isGlobal, replicasOf } from '../../../model/services/read.ts';
import { isDatabasePath, isScratchPath } from '../../../model/volumes/anonymous.ts';
import {
  type AdoptedAnonymousVolume,
  type ComposeContainer,
  isAnonymousVolumeName,
} from '../../../model/volumes/compose-project.ts';
import { volumeSources } from '../../../model/volumes/of-slot.ts';
import { specsChangedBy, type VolumeFindings } from '../../../model/volumes/search.ts';
import { decideSharing } from '../../../model/volumes/sharing.ts';
import { dryRunDeploy } from '../dry-run.ts';

export type StackDeployCommand = DeployCommand & { stack: string };

/** A Compose project on this host. */
interface Project {
  containers: ComposeContainer[];
  /** paths of bind mounts with their symbolic links resolved */
  realPaths: Record<string, string>;
  /** anonymous volumes at paths that are reset at each update (rule D18) */
  scratch: string[];
}

export interface ComposeReplacePlan {
  command: StackDeployCommand;
  /** the project's containers, with the start order of the file added to their own */
  containers: ComposeContainer[];
  handovers: AdoptedAnonymousVolume[];
  services: ServiceDeployPlan[];
  notes: string[];
}

/** A container of the project, and the service whose task takes its place. */
interface Pair {
  container: ComposeContainer;
  spec: ServiceSpec;
  replica: number;
}

export function planComposeReplace(
  state: State,
  given: StackDeployCommand,
  project: Project,
): ComposeReplacePlan | Failure {
  const oneOff = project.containers.find(({ isOneOff, isRunning }) => isOneOff && isRunning);
  if (oneOff)
    return failure(
      'BUSY',
      `container ${oneOff.name} of \`docker compose run\` is still running: wait for it to finish, or stop it`,
    );
  const own = project.containers.filter(({ isOneOff }) => !isOneOff);
  const containers = own.map((one) => ({
    ...one,
    data: one.data.filter(({ source }) => !project.scratch.includes(source)),
  }));
  const specs = specsChangedBy(state, given);
  const pairs = pairsOf(given.stack, containers, specs);
  const handovers = pairs.flatMap((pair) => handoversOf(pair, pairs));
  const volumes = findingsAfter(state, given.volumes, containers);
  const command = { ...given, handovers, volumes, checkout: checkoutOf(containers) };
  const services = dryRunDeploy(state, command);
  if (isFailure(services)) return services;
  const fault = [
    ...pairs.map((pair) => otherData(pair, pairs, project.realPaths) ?? splitData(state, pair, specs)),
    ...handovers.map((handover) => runsAlready(state, handover)),
    ...services.map((plan) => misplaced(state, plan, pairs, handovers)),
  ].find((line) => line !== null);
  if (fault) return failure('BAD_SPEC', fault);
  const notes = containers
    .filter((container) => container.isRunning && !pairs.some((pair) => pair.container === container))
    .map(
      ({ name }) =>
        `container ${name} stops, and the compose file has no task to replace it; its data is kept`,
    );
  const ordered = containers.map((container) => withNeeds(given.stack, container, specs));
  return {
    command,
    containers: ordered,
    handovers,
    services,
    notes: [...notes, ...scratchNotes(own, project.scratch)],
  };
}

const scratchNotes = (containers: readonly ComposeContainer[], scratch: readonly string[]): string[] =>
  containers.flatMap(({ name, data }) =>
    data
      .filter(({ source, target }) => scratch.includes(source) && !isScratchPath(target))
      .map(
        ({ source, target }) =>
          `${target} of ${name} is reset to the files that its image has there; the current files are kept in volume ${source}`,
      ),
  );

/**
 * Lists the system paths in the project's folder, since the client sends no `checkout` with a replacement
 * (rule D6).
 */
function checkoutOf(containers: readonly ComposeContainer[]): Record<string, string> {
  const paths = containers.flatMap(({ data, folder }) =>
    data
      .map(({ source }) => source)
      .filter((path) => folder && isSystemPath(path) && isPathWithin(path, folder)),
  );
  return Object.fromEntries(paths.map((path) => [path, path]));
}

/**
 * The copy that the project uses is the data, whatever other hosts have. The project's containers will have
 * stopped.
 */
function findingsAfter(
  { self }: State,
  { found, writers = [], ...rest }: VolumeFindings = { found: {}, silent: [] },
  containers: readonly ComposeContainer[],
): VolumeFindings {
  const used = containers.flatMap(({ data }) => data.map(({ source }) => source));
  const own = Object.keys(found).filter((name) => used.includes(name));
  return {
    ...rest,
    found: { ...found, ...Object.fromEntries(own.map((name) => [name, [self]])) },
    writers: writers.filter(
      ({ host, container }) => host !== self || !containers.some(({ name }) => name === container),
    ),
  };
}

/** Running containers come first, so that a leftover does not take the place of the container in use. */
const pairsOf = (stack: string, containers: ComposeContainer[], specs: ServiceSpec[]): Pair[] =>
  specs.flatMap((spec) =>
    containers
      .filter(({ service }) => `${stack}_${service}` === spec.Name)
      .toSorted((a, b) => Number(b.isRunning) - Number(a.isRunning) || a.number - b.number)
      .slice(0, isGlobal(spec) ? 1 : replicasOf(spec))
      .toSorted((a, b) => a.number - b.number)
      .map((container, at) => ({ container, spec, replica: at + 1 })),
  );

/** Compose 1 writes no label with the dependencies of a container. */
function withNeeds(stack: string, container: ComposeContainer, specs: ServiceSpec[]): ComposeContainer {
  const spec = specs.find(({ Name }) => Name === `${stack}_${container.service}`);
  const inFile = readDependsOn(spec?.Labels?.[DEPENDS_ON_LABEL] ?? '') ?? [];
  const needs = [...container.needs, ...inFile.map(({ service }) => service.slice(stack.length + 1))];
  return { ...container, needs };
}

const mountAt = ({ TaskTemplate }: ServiceSpec, path: string): SpecMount | undefined =>
  readIfValid(mountsOption.check, TaskTemplate.ContainerSpec['Mounts'] ?? [], mountsOption.key)?.find(
    ({ Target }) => Target.replace(/(?<=.)\/+$/, '') === path,
  );

const hasVolumesFrom = (spec: ServiceSpec): boolean =>
  containerJoins(spec).some(({ part }) => part === 'volumes');

/** The data of a container, without system paths and what it has from others by `volumes_from`. */
function ownData({ container, spec }: Pair, pairs: readonly Pair[]): ComposeContainer['data'] {
  const lent = pairs
    .filter((other) => hasVolumesFrom(spec) && !hasVolumesFrom(other.spec))
    .flatMap((other) => other.container.data.map(({ source }) => source));
  const ofProject = checkoutOf([container]);
  const isOfSystem = ({ source, target }: ComposeContainer['data'][number]): boolean =>
    isBindPath(source) && isSystemPath(source) && !ofProject[source] && !isDatabasePath(target);
  return container.data.filter((mount) => !lent.includes(mount.source) && !isOfSystem(mount));
}

function handoversOf(pair: Pair, pairs: readonly Pair[]): AdoptedAnonymousVolume[] {
  return ownData(pair, pairs).flatMap(({ source, target }) => {
    const mount = mountAt(pair.spec, target);
    return isAnonymousVolumeName(source) && (!mount || isAnonymousMount(mount))
      ? { service: pair.spec.Name, replica: pair.replica, path: target, volume: source, isInFile: !!mount }
      : [];
  });
}

/** Names a path at which the task would not find the container's data. */
function otherData(pair: Pair, pairs: readonly Pair[], realPaths: Project['realPaths']): string | null {
  const real = (source: string): string => (isBindPath(source) ? (realPaths[source] ?? source) : source);
  for (const { source, target } of ownData(pair, pairs)) {
    const mount = mountAt(pair.spec, target);
    if (mount?.Type === 'tmpfs') continue;
    if (mount?.Source ? real(mount.Source) === real(source) : isAnonymousVolumeName(source)) continue;
    const advice = isBindPath(source)
      ? "deploy from the project's folder, or use that path in the compose file"
      : `mount a volume with \`external: true\` and \`name: ${source}\` there`;
    return `container ${pair.container.name} keeps ${target} in ${source}, but ${pair.spec.Name} would start with ${mount?.Source || 'an empty folder'}: ${advice}`;
  }
  return null;
}

/** Compose's replicas share a named volume, even those that `max_replicas_per_node` keeps apart. */
function splitData(state: State, { container, spec }: Pair, specs: ServiceSpec[]): string | null {
  if (isGlobal(spec) || replicasOf(spec) < 2) return null;
  const split = container.data.find(
    ({ source }) => volumeSources(spec).includes(source) && !decideSharing(state, source, specs),
  );
  return split
    ? `only the first replica of ${spec.Name} would start with the data in ${split.source}: add \`x-shoal: {same_host: true}\` to that volume`
    : null;
}

function runsAlready(state: State, { service, path }: AdoptedAnonymousVolume): string | null {
  const held = serviceNamed(state, service);
  return held &&
    runningClaims(state, held).some(({ row, body }) => body.containerId !== null || row.origin !== state.self)
    ? `${service} is already deployed, with a different ${path} than Compose's container: run \`${shoalCommand('service', 'rm', service)}\` first`
    : null;
}

/** Names a task that would run nowhere, or away from its data. */
function misplaced(
  state: State,
  plan: ServiceDeployPlan,
  pairs: Pair[],
  handovers: AdoptedAnonymousVolume[],
): string | null {
  const here = hostName(state, state.self);
  const spec = pairs.find((pair) => pair.spec.Name === plan.service)?.spec;
  const sources = spec && !isGlobal(spec) ? volumeSources(spec) : [];
  for (const { task, action, to, why } of plan.tasks) {
    if (action === 'end') continue;
    if (to === null) return `no host can run ${task}: ${why}`;
    const pair = pairs.find(({ spec, replica }) => task === `${spec.Name}.${replica}`);
    const data = pair?.container.data.find(({ source }) => sources.includes(source));
    const anonymous = handovers.find(({ service, replica }) => task === `${service}.${replica}`);
    if (anonymous && to !== here)
      return `${task} would run on ${to}, but Compose has its ${anonymous.path} on ${here}: change its constraints so that it runs on ${here}`;
    if (data && to !== here)
      return `${task} would run on ${to}, but Compose has ${data.source} on ${here}: check its constraints, or run \`${shoalCommand('volume', 'use', data.source, here)}\``;
  }
  return null;
}
