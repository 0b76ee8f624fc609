/**
 * Finds the files that were edited since a deploy copied them to the hosts. A restart gives tasks the
 * deployed content again.
 */

import { BUILT_IMAGE_ID_LABEL } from '../../../protocol/base/formats/labels.ts';
import { UsageError } from '../../base/failure.ts';
import type { Loaded } from '../../compose/load.ts';
import { ComposeError } from '../../compose/report.ts';
import type { Context } from '../../connection/context.ts';
import { changedFilesIn, copiesOf, readOnlyBindsOf } from './copied-paths.ts';
import { mountedFolderKeys } from './live-folders.ts';

export interface EditedFile {
  stack: string;
  service: string;
  /** the service runs an image that a deploy has built */
  isBuilt: boolean;
  /** the path as the compose file has it */
  path: string;
}

/**
 * Compares the project's files with those of deployed services, given by their full names. The dry run gets
 * each service as it is deployed, so that nothing is built and other edits of the compose file play no part.
 */
export async function findEditedFiles(
  context: Context,
  { stack, services, files, filePaths, projectPaths }: Loaded,
  names: readonly string[],
  abandon?: AbortSignal,
): Promise<EditedFile[]> {
  const fromDisk = files.filter(({ kind, name }) => filePaths.has(`${kind} ${name}`));
  const users = services.filter(({ Name, TaskTemplate: { ContainerSpec } }) => {
    return names.includes(Name) && (ContainerSpec['Configs'] || ContainerSpec['Secrets']);
  });
  if (fromDisk.length === 0 || users.length === 0) return [];
  const details = await Promise.all(
    users.map(({ Name }) => context.call('GET /services/:service', { params: { service: Name }, abandon })),
  );
  const specs = details.map(({ data }) => data.spec);
  const built = specs.filter(({ TaskTemplate }) => TaskTemplate.ContainerSpec.Labels?.[BUILT_IMAGE_ID_LABEL]);
  const body = { stack, services: specs, files: fromDisk, pull: 'missing' as const };
  const { data: plans } = await context.call('POST /deploy/plan', { body, abandon });
  const seen = await mountedFolderKeys(context, projectPaths, abandon);
  return plans.flatMap((plan) => {
    const { service } = plan;
    const keys = changedFilesIn(plan).filter((key) => !seen.includes(key));
    const paths = keys.flatMap((key) => filePaths.get(key) ?? []);
    const isBuilt = built.some(({ Name }) => Name === service);
    return paths.map((path) => ({ stack, service, isBuilt, path }));
  });
}

/**
 * Returns a service's copied files that are outdated, and whose path in the container `isMeant` accepts.
 * `loaded` has only that service.
 */
export async function findOutdatedCopies(
  context: Context,
  loaded: Loaded,
  isMeant: (target: string) => boolean,
): Promise<EditedFile[]> {
  const { stack, services, named, filePaths } = loaded;
  const copied = services
    .flatMap(copiesOf)
    .flatMap(({ key, target }) => (isMeant(target) && filePaths.get(key)) || []);
  const edited = copied.length > 0 ? await findEditedFiles(context, loaded, named) : [];
  const outdated = edited.filter(({ path }) => copied.includes(path));
  // A folder that has grown too large to be copied is a bind mount in the file, but still a copy in the
  // container.
  for (const { Source, Target } of services.flatMap(readOnlyBindsOf)) {
    const place = Target.replace(/\/+$/, '');
    if (!isMeant(place)) continue;
    const service = named[0]!;
    const { spec } = (await context.call('GET /services/:service', { params: { service } })).data;
    const isBuilt = Boolean(spec.TaskTemplate.ContainerSpec.Labels?.[BUILT_IMAGE_ID_LABEL]);
    const copy = copiesOf(spec).find(({ target }) => target === place);
    if (!copy) continue;
    const seen = await mountedFolderKeys(context, new Map([[copy.key, Source]]));
    if (seen.length === 0) outdated.push({ stack, service, isBuilt, path: Source });
  }
  return outdated;
}

/**
 * Without these flags, `up` would also update the dependencies, and move to a newer image of the same tag.
 */
export const UP_WITHOUT_DEPS = 'up -d --no-deps --pull missing';

/**
 * Says how to deploy edited files. `command` puts `shoal compose` and the project's flags before its words.
 */
export function sendingAdvice(edited: readonly EditedFile[], command: (words: string) => string): string {
  const namesOf = (files: readonly EditedFile[]): string[] => [
    ...new Set(files.map(({ stack, service }) => service.slice(stack.length + 1))),
  ];
  const advice = `send your version with \`${command(`${UP_WITHOUT_DEPS} ${namesOf(edited).join(' ')}`)}\``;
  const built = namesOf(edited.filter(({ isBuilt }) => isBuilt));
  if (built.length === 0) return advice;
  return `${advice}, which also deploys this machine's build of ${built.join(', ')}`;
}

/** Reads the project of the current folder with all profiles, or without them if their files are missing. */
async function loadHere({ io }: Context, stack?: string): Promise<Loaded | undefined> {
  const { loadCompose } = await import('../../compose/load.ts');
  for (const profiles of [['*'], undefined]) {
    try {
      return loadCompose({ cwd: io.cwd, env: io.env, stack, profiles, refusesPipes: true });
    } catch (error) {
      if (!(error instanceof ComposeError || error instanceof UsageError)) throw error;
    }
  }
  return undefined;
}

export async function editedHere(context: Context, names: readonly string[]): Promise<EditedFile[]> {
  const own = await loadHere(context);
  if (!own || own.filePaths.size === 0) return [];
  const { data: all } = await context.call('GET /services', { query: {} });
  const stacks = new Set(all.flatMap(({ name, stack }) => (names.includes(name) && stack) || []));
  const edited: EditedFile[] = [];
  for (const stack of stacks) {
    const loaded: Loaded | undefined = stack === own.stack ? own : await loadHere(context, stack);
    // `shoal deploy NAME` may have given the project another name, so a stack also counts if the file has all
    // its services.
    const inFile = loaded?.services.map(({ Name }) => Name) ?? [];
    const isOfProject =
      loaded === own || all.every((one) => one.stack !== stack || inFile.includes(one.name));
    if (loaded && isOfProject) edited.push(...(await findEditedFiles(context, loaded, names)));
  }
  return edited;
}
