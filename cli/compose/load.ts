/**
 * Reads compose files and returns the services to deploy. Other folders use only this file and `names.ts`.
 */

import { relative, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { FileInput } from '../../protocol/base/contract/files.ts';
import type { ComposeFileFacts } from '../../protocol/base/contract/partial-deploy.ts';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { tryOr } from '../../protocol/base/failures/try-or.ts';
import { stackNameFault } from '../../protocol/base/formats/stack-name.ts';
import { convertService } from './convert/service.ts';
import type { ProjectDraft, ServiceDraft } from './draft.ts';
import { readKeys } from './keys/key.ts';
import { TOP_KEYS } from './keys/top.ts';
import { type Layer, scopeOf } from './merge/layer.ts';
import { readLayers } from './merge/layers.ts';
import { mergeProjects } from './merge/projects.ts';
import { folderStack, type LoadOptions, originOf, stackOf } from './names.ts';
import { mergedFile } from './print/file.ts';
import { composeJson } from './print/json.ts';
import { chooseProject, type ProjectChoice } from './read/choice.ts';
import { readTree } from './read/files.ts';
import type { Position } from './read/position.ts';
import { parseTree, type Value } from './read/tree.ts';
import { ComposeError, createReport, type FileNote, mergeRemarks, problem, type Report } from './report.ts';
import { addMounts } from './resolve/added-mounts.ts';
import { resolveBackups } from './resolve/backups.ts';
import { packProjectFiles } from './resolve/beside.ts';
import type { ImageBuild } from './resolve/builds.ts';
import { checkService } from './resolve/check.ts';
import { applyContainerNames, applyLinks } from './resolve/container-names.ts';
import { resolveDrill } from './resolve/drill.ts';
import { readEnvFiles } from './resolve/env-files.ts';
import { pathsOfFiles, readFiles } from './resolve/files.ts';
import { dropFixedResolvers } from './resolve/fixed-resolvers.ts';
import { type BindSource, resolveFolders } from './resolve/folders.ts';
import { findRelativeMounts, type RelativeMount, useHostPaths } from './resolve/host-folder.ts';
import { resolvePorts } from './resolve/ports.ts';
import { selectProfiles } from './resolve/profiles.ts';
import { resolveSchedules } from './resolve/schedules.ts';
import {
  buildsFor,
  notesFor,
  otherNames,
  profilesOfNamed,
  projectSubset,
  type Selection,
  selectServices,
} from './resolve/selection.ts';
import { resolveShares } from './resolve/shares.ts';
import { resolveStartOrder } from './resolve/start-order.ts';
import { listVariables } from './resolve/variables.ts';
import { resolveVolumes } from './resolve/volumes.ts';
import { findWriters, followWriters, writersOf } from './resolve/writers.ts';

export interface Loaded {
  stack: string;
  /** the compose files, as messages name them */
  composeFiles: string[];
  /** the chosen services, in the order of the files */
  services: ServiceSpec[];
  /** full names of the services that have neither a `deploy` section nor a schedule */
  withoutDeploy: string[];
  /** full names of the services that `only` names */
  named: string[];
  /** full names of the files' other services, with those of inactive profiles */
  alsoInFile: string[];
  /** content of the configs and secrets that the chosen services use */
  files: FileInput[];
  /**
   * paths of the configs and secrets that were read from disk, as the compose file has them, by `KIND NAME`
   */
  filePaths: Map<string, string>;
  /** absolute paths of the entries in `filePaths` that are written as read-only bind mounts */
  projectPaths: Map<string, string>;
  /** images to build first */
  builds: ImageBuild[];
  binds: BindSource[];
  /** the folder of the first file */
  folder: string;
  relativeMounts: RelativeMount[];
  /** Maps the local path of a relative bind mount to its path on the hosts. */
  onHost(path: string): string;
  project: Required<Omit<ComposeFileFacts, 'mayBeEmpty'>>;
  /** names of the `external` networks */
  externalNetworks: string[];
  /** the services that were left out for their profiles, by full name, each with one of its profiles */
  inactive: Map<string, string>;
  notes: FileNote[];
  /**
   * Writes the files as one. `deployed`: the services with their built images. Null if that file would give
   * other services.
   */
  merged(deployed: readonly ServiceSpec[]): string | null;
  /** Reads the files again, with these options too. */
  reload(more: Pick<LoadOptions, 'bound' | 'hostFolder'>): Loaded;
  /** Writes the files as `docker compose config --format json` does. */
  json(): string;
}

type Options = LoadOptions & Selection;

const startOf = (file: string): Position => ({ file, line: 1, column: 1 });

const readLayer = ({ tree, origin }: Layer): ProjectDraft => {
  const draft: ProjectDraft = { services: new Map() };
  readKeys(TOP_KEYS, tree, draft, scopeOf(origin));
  return draft;
};

const mergedDraft = (layers: readonly Layer[]): ProjectDraft =>
  layers.map(readLayer).reduce(mergeProjects, { services: new Map() });

/** A service without an image was reported already, and is left out. */
const convertAll = (
  stack: string,
  chosen: [string, ServiceDraft][],
  project: ProjectDraft,
  report: Report,
): ServiceSpec[] =>
  chosen.flatMap(([name, draft]) => {
    const image = checkService(stack, name, project, report);
    return image === undefined ? [] : convertService(stack, name, image, draft, project);
  });

/** Merges the files into one project, with the services that the chosen profiles have. */
const readProject = (
  trees: readonly Value[],
  choice: ProjectChoice,
  stack: string,
  options: Options,
  report: Report,
) => {
  const origin = originOf(choice, stack, options.cwd, report);
  const layers = readLayers(trees, origin);
  const project = mergedDraft(layers);
  selectProfiles(project, [...choice.profiles, ...profilesOfNamed(project, options)]);
  addMounts(project, options, origin);
  return { layers, project };
};

/** Throws ComposeError with all mistakes in the files. */
export const loadCompose = (options: Options): Loaded => {
  const report = { ...createReport(), refusesPipes: options.refusesPipes };
  const choice = chooseProject(options, report);
  const trees = choice.files.flatMap((file) => readTree(file, report) ?? []);
  return loadTrees(trees, choice, options, report);
};

/** Reads a merged file again. Null: it has a mistake. */
export function loadMerged(text: string, stack: string): Loaded | null {
  const choice = { files: [{ path: '', name: stack }], folder: '/', lookup: () => undefined, profiles: [] };
  const report = { ...createReport(), refusesPipes: true };
  const trees = () => [parseTree(stack, text, report) ?? []].flat();
  return tryOr(null, () => loadTrees(trees(), choice, { stack, cwd: '/', env: {} }, report));
}

/** Gives the services the images that were built for them. */
const asBuilt = (services: readonly ServiceSpec[], deployed: readonly ServiceSpec[]): ServiceSpec[] =>
  services.map((spec, at) => {
    const { Image, Labels } = (deployed[at] ?? spec).TaskTemplate.ContainerSpec;
    const ContainerSpec = { ...spec.TaskTemplate.ContainerSpec, Image, Labels };
    return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec } };
  });

const resolveNetworking = (project: ProjectDraft, report: Report): void => {
  resolveShares(project, report);
  resolvePorts(project, report);
  dropFixedResolvers(project, report);
  applyContainerNames(project, report);
  applyLinks(project, report);
};

/** The project's `.env` is read only once, so what it uses is carried over. */
const reportForReload = ({ variableUses }: Report): Report => ({
  ...createReport(),
  variableUses: new Map([...variableUses].filter(([key]) => key.startsWith('.'))),
  refusesPipes: true,
});

const loadTrees = (
  trees: readonly Value[],
  choice: ProjectChoice,
  options: Options,
  report: Report,
): Loaded => {
  // The reader of the key `name` reports a mistake in it.
  const ownStack = tryOr(folderStack(choice.folder), () => stackOf(trees, choice));
  const stack = options.stack ?? ownStack;
  const { layers, project } = readProject(trees, choice, stack, options, report);
  const isRead = report.problems.length === 0;
  const first = startOf(choice.files[0]!.name);
  // All services are resolved, so that a chosen one gets the same specification as in a full deploy.
  const chosen = isRead ? selectServices(project, options, first, report) : project.services;
  const home = options.env['HOME'];
  const relativeMounts = findRelativeMounts(project, stack);
  resolveVolumes(project, report);
  const writers = findWriters(project, home);
  const leftBehind = packProjectFiles(project, writers, options, report);
  const mounted = resolveFolders(project, home, (path) => writersOf(path, writers).length > 0, report);
  followWriters(project, writers, home, report);
  const { folder } = choice;
  const onHost = (path: string): string => resolve(options.hostFolder ?? folder, relative(folder, path));
  if (options.hostFolder) useHostPaths(project, relativeMounts, onHost);
  const binds = [...leftBehind, ...mounted].map((one) =>
    one.written.startsWith('.') ? { ...one, path: onHost(one.path), localPath: one.path } : one,
  );
  if (!options.withoutFiles)
    readEnvFiles({ services: chosen }, { cwd: options.cwd, home, report, env: options.env });
  resolveNetworking(project, report);
  resolveStartOrder(project, report);
  resolveSchedules(project, report);
  // Backups and drills add labels under `deploy`.
  const withoutDeploy = [...chosen].flatMap(([name, { deploy }]) => (deploy ? [] : `${stack}_${name}`));
  resolveBackups(project, stack, report);
  resolveDrill(project, stack, report);
  const part = projectSubset(project, chosen, stack);
  const contents = options.withoutFiles ? [] : readFiles(part, stack, { cwd: options.cwd, home, report });
  const services = convertAll(stack, [...chosen], project, report);
  const builds = buildsFor(chosen, { project, stack, home, report });
  if (isRead && project.services.size === 0) problem(report, first, 'services', noServices(project));
  const fault = stackNameFault(stack);
  if (fault !== undefined) problem(report, first, 'name', fault);
  if (report.problems.length > 0) throw new ComposeError(report);
  return {
    stack,
    composeFiles: choice.files.map(({ name }) => name),
    services,
    withoutDeploy,
    named: (options.only ?? []).map((name) => `${stack}_${name}`),
    alsoInFile: otherNames(project, chosen).map((name) => `${stack}_${name}`),
    files: contents,
    ...pathsOfFiles(part, stack),
    builds,
    binds: [...new Map(binds.map((source) => [source.path, source])).values()],
    folder,
    relativeMounts,
    onHost,
    project: {
      ownStack,
      variables: listVariables(stack, chosen, report, { specs: services, files: contents }),
    },
    externalNetworks: externalNetworksOf(project),
    inactive: inactiveServices(project, stack),
    notes: mergeRemarks(report, notesFor(project, chosen, report.notes)),
    reload: (more) => loadTrees(trees, choice, { ...options, ...more }, reportForReload(report)),
    json: () => composeJson({ stack, home, layers, chosen, written: mergedDraft(layers) }),
    merged(deployed) {
      const text = mergedFile(stack, layers, project, deployed);
      return isDeepStrictEqual(loadMerged(text, stack)?.services, asBuilt(services, deployed)) ? text : null;
    },
  };
};

const externalNetworksOf = ({ networks }: ProjectDraft): string[] =>
  [...(networks ?? [])].flatMap(([key, { external, name }]) => (external ? (name ?? key) : []));

const inactiveServices = ({ unchosen }: ProjectDraft, stack: string): Map<string, string> =>
  new Map([...(unchosen ?? [])].map(([name, [profile = '']]) => [`${stack}_${name}`, profile]));

const noServices = ({ unchosen }: ProjectDraft): string => {
  const [profile] = [...(unchosen?.values() ?? [])].flat();
  return profile === undefined
    ? 'expected at least one service'
    : `all services belong to profiles; choose one, such as --profile ${profile}`;
};
