/**
 * Reads only the names of a project: its stack and its services. That needs no secret files, `env_file` or
 * variables.
 */
import { basename } from 'node:path';
import { tryOr } from '../../protocol/base/failures/try-or.ts';
import { stackNameFault } from '../../protocol/base/formats/stack-name.ts';
import { type Layer, mapAt, type Origin } from './merge/layer.ts';
import { readLayers } from './merge/layers.ts';
import { chooseProject, type ProjectArgs, type ProjectChoice } from './read/choice.ts';
import { readTree } from './read/files.ts';
import { interpolate, type Lookup } from './read/interpolate.ts';
import type { Value } from './read/tree.ts';
import { ComposeError, createReport, problem, type Report } from './report.ts';

export interface LoadOptions extends ProjectArgs {
  /** name of the stack; wins over `name:` in the files */
  stack?: string | undefined;
  /** the deploy mounts read-only project paths where it can, so dumps need no exception */
  mountsFolders?: boolean | undefined;
  /** absolute paths that stay plain bind mounts */
  bound?: string[];
  /** the project's folder on the hosts, in which relative bind mounts get their paths */
  hostFolder?: string;
}

export interface ProjectNames {
  stack: string;
  /** as the files write them, with those of all profiles */
  services: string[];
}

export interface Outline {
  stack: string;
  /** all services as the files write them, each with its profiles */
  services: Map<string, string[]>;
  /** the profiles that the flags or `COMPOSE_PROFILES` have chosen */
  profiles: string[];
  /** finds a variable in the caller's environment, and then in the env files */
  lookup: Lookup;
}

/** The `name:` of the last file that has one. */
const writtenName = (trees: readonly Value[], lookup: Lookup): string | undefined => {
  const names = trees.map((tree) => (tree.kind === 'map' ? tree.entries.get('name')?.value : undefined));
  const last = names.findLast((name) => name !== undefined);
  return last?.kind === 'scalar' ? interpolate(last.text, lookup).text : undefined;
};

/** The name that Docker Compose would give a project in this folder. */
export const folderStack = (folder: string): string =>
  basename(folder)
    .toLowerCase()
    .replace(/[^a-z0-9_-]/g, '')
    .replace(/^[_-]+/, '');

/** Throws InterpolationError if `name:` has a mistake, or needs a variable that is not set. */
export const stackOf = (trees: readonly Value[], { lookup, folder }: ProjectChoice): string =>
  lookup('COMPOSE_PROJECT_NAME') || writtenName(trees, lookup) || folderStack(folder);

/** The origin of the values in the project's own files. */
export const originOf = (choice: ProjectChoice, stack: string, cwd: string, report: Report): Origin => {
  const lookup: Lookup = (name) => (name === 'COMPOSE_PROJECT_NAME' ? stack : choice.lookup(name));
  return { report, folder: choice.folder, lookup, cwd, path: [] };
};

/** Returns the profiles of each service. Those of several layers add up. */
const profilesOf = (layers: readonly Layer[]): Map<string, string[]> => {
  const profiles = new Map<string, string[]>();
  for (const { tree, origin } of layers) {
    const services = mapAt(tree, 'services');
    for (const name of services?.entries.keys() ?? []) {
      const list = mapAt(services, name)?.entries.get('profiles')?.value;
      const written = list?.kind === 'list' ? list.items.filter((item) => item.kind === 'scalar') : [];
      const own = written.map(({ text }) => tryOr(text, () => interpolate(text, origin.lookup).text));
      profiles.set(name, [...(profiles.get(name) ?? []), ...own]);
    }
  }
  return profiles;
};

/** Throws ComposeError if a file cannot be read, or if the name of the stack is in doubt. */
const readAsFarAsPossible = (options: LoadOptions, report: Report): Outline => {
  const choice = chooseProject(options, report);
  const trees = choice.files.flatMap((file) => readTree(file, report) ?? []);
  // A problem without a key concerns a file, which may be the one that names the stack.
  if (report.problems.some(({ key }) => key === '')) throw new ComposeError(report);
  const stack = options.stack ?? tryOr(null, () => stackOf(trees, choice));
  const fault = stack === null ? 'a variable in it is not set, or has a mistake' : stackNameFault(stack);
  const start = { file: choice.files[0]!.name, line: 1, column: 1 };
  if (fault !== undefined) problem(report, start, 'name', fault);
  if (stack === null || fault !== undefined) throw new ComposeError(report);
  const origin = originOf(choice, stack, options.cwd, report);
  const services = profilesOf(readLayers(trees, origin));
  if (services.size === 0) problem(report, start, 'services', 'expected at least one service');
  return { stack, services, profiles: choice.profiles, lookup: origin.lookup };
};

/**
 * Also throws if services may be missing, as after a broken `include`. Otherwise a command would skip them,
 * or take them for orphans.
 */
export const readOutline = (options: LoadOptions): Outline => {
  const report = createReport();
  const outline = readAsFarAsPossible(options, report);
  if (report.problems.length > 0) throw new ComposeError(report);
  return outline;
};

/**
 * Never throws. Returns null if there is no project, or if the name of its stack is in doubt; `loadCompose`
 * tells why.
 */
export const readNames = (options: LoadOptions): ProjectNames | null =>
  tryOr(null, () => {
    const { stack, services } = readAsFarAsPossible(options, { ...createReport(), refusesPipes: true });
    return { stack, services: [...services.keys()] };
  });
