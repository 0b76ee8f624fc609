/**
 * Records which paths of this host a deploy has copied, and whether its containers here mount them (rule D6).
 */

import { isDeployJob } from '../../../auction/jobs/former-runs.ts';
import type { CopiedPath, DirectMountStatus } from '../../../base/contract/local-files.ts';
import type { ServiceSpec } from '../../../base/contract/spec.ts';
import type { DirectMount } from '../../../base/engine.ts';
import { identityWithoutDevice } from '../../../base/formats/local-files.ts';
import { restrictedUser } from '../../../base/formats/rights.ts';
import type { DeployCommand } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { sameValue } from '../../../base/wire/same.ts';
import { hostName } from '../../../membership/verdict/view.ts';
import { fileUses } from '../../../model/files/uses.ts';
import {
  directMountPathOf,
  directMountTasks,
  fileOriginsOf,
  isDirectMountCurrent,
} from '../../../model/objects/files/live-path.ts';
import { clonedFrom } from '../../../model/services/options/clone.ts';
import { FILE_ORIGINS_GROUP, type FileOrigin, storedFileOrigins } from '../../../model/services/origins.ts';
import type { Service } from '../../../model/services/read.ts';
import { writeGroup } from '../../../model/services/write.ts';
import { rowSizeFault } from '../../../rows/records/write.ts';
import { serviceTasks } from '../../../views/queries/tasks.ts';
import type { ChangeStep } from '../../guards/change.ts';
import { fileKey } from '../objects/new-files.ts';

/**
 * Tells whether tasks mount `folder` itself rather than a copy. `folder` is a path of the client that this
 * host sees too.
 */
export function directMountStatus(state: State, folder: CopiedPath): DirectMountStatus {
  const services = [...state.services.values()].filter(({ spec }) => clonedFrom(spec) === undefined);
  const users = services.flatMap((service) => {
    // The kind does not count, since a new private file turns a config into a secret.
    const use = fileUses(service.spec).find(({ name }) => folder.key.endsWith(` ${name}`));
    return use ? { service, id: use.id } : [];
  });
  const isSeenBy = (service: Service): boolean =>
    serviceTasks(state, service).every(({ hostId }) => !hostId || hostId === state.self) &&
    directMountTasks(state, service).every(({ paths }) =>
      paths.some(({ path, inode }) => path === folder.path && inode !== null),
    );
  const live = users.filter(({ service, id }) => directMountPathOf(state, service, id) === folder.path);
  const isLive = live.length > 0;
  const isSeenByAll = isLive && users.every((user) => live.includes(user) && isSeenBy(user.service));
  return { folder, isLive, isSeenByAll };
}

/**
 * Only an admin may choose paths. An unchanged file from elsewhere keeps its origin, so that its path is
 * still watched.
 */
function originsAfter(state: State, command: DeployCommand, { held, spec }: ChangeStep): FileOrigin[] {
  const { files = [], liveFolders = [], copiedPaths = [] } = restrictedUser(command.user) ? {} : command;
  const before = held ? fileOriginsOf(state.table, held) : [];
  return fileUses(spec).flatMap((use) => {
    const copy = { name: use.name, version: use.id };
    const named = [...liveFolders, ...copiedPaths].find(({ key }) => key === fileKey(use));
    if (named) return { ...copy, host: state.self, path: named.path, isMounted: liveFolders.includes(named) };
    const kept = before.find(({ version }) => version === use.id);
    const isSent = files.some((file) => fileKey(file) === fileKey(use));
    return kept ? { ...copy, host: kept.host, path: kept.path, isMounted: kept.isMounted && !isSent } : [];
  });
}

export function storeFileOrigins(state: State, command: DeployCommand, id: string, step: ChangeStep): void {
  // Docker's clients send no files, and their rollback must leave the origins as `shoal rollback` does.
  if (command.edit) return;
  const before = step.held ? fileOriginsOf(state.table, step.held) : [];
  const value = originsAfter(state, command, step);
  if (sameValue(before, value)) return;
  const body = { writes: Number.MAX_SAFE_INTEGER, value };
  while (rowSizeFault(state.config.tunables, FILE_ORIGINS_GROUP, body)) value.pop();
  writeGroup(state, id, FILE_ORIGINS_GROUP, value);
}

/** True if a container has lost its path, as when the project has moved. */
function hasLostPath(
  state: State,
  { liveFolders = [] }: DeployCommand,
  held: Service,
  spec: ServiceSpec,
): boolean {
  const mounted = directMountTasks(state, held).flatMap(({ paths }) => paths);
  return liveFolders.some(({ key, path, inode }) => {
    const use = fileUses(spec).find((one) => fileKey(one) === key);
    return mounted.some(
      (live) =>
        live.version === use?.id &&
        !isDirectMountCurrent(live, { path, inode: identityWithoutDevice(inode) }),
    );
  });
}

/**
 * True if the deploy switches between mounting a path of this host and mounting its copy, and a container
 * still has the old kind. Containers of 0.5 stay.
 */
function switchesMount(state: State, command: DeployCommand, held: Service, spec: ServiceSpec): boolean {
  const { liveFolders = [], copiedPaths = [] } = command;
  const before = storedFileOrigins(state.table, held.id) ?? [];
  const containers = directMountTasks(state, held).map(({ work }) =>
    state.local.containers.get(work.container),
  );
  return [...liveFolders, ...copiedPaths].some((named) => {
    const id = fileUses(spec).find((use) => fileKey(use) === named.key)?.id;
    const mounts = liveFolders.includes(named);
    if (!before.some(({ version, isMounted }) => version === id && isMounted !== mounts)) return false;
    const isPath = ({ version, inode }: DirectMount): boolean => version === id && inode !== null;
    return containers.some((one) => one?.livePaths && one.livePaths.some(isPath) !== mounts);
  });
}

/** True if the containers must be replaced for their mounts, even if the files are equal. */
export function needsRemount(
  state: State,
  command: DeployCommand,
  held: Service,
  spec: ServiceSpec,
): boolean {
  if (restrictedUser(command.user) || isDeployJob(state, held) || fileUses(spec).length === 0) return false;
  return hasLostPath(state, command, held, spec) || switchesMount(state, command, held, spec);
}

/** Says when a path that was mounted so far becomes a copy. */
export function bindToCopyNotes(state: State, command: DeployCommand, step: ChangeStep): string[] {
  const before = step.held && !command.edit ? fileOriginsOf(state.table, step.held) : [];
  const mounted = originsAfter(state, command, step).flatMap(({ name, isMounted }) =>
    isMounted ? name : [],
  );
  const copied = fileUses(step.spec).flatMap(({ name }) => (mounted.includes(name) ? [] : name));
  const lost = before.filter(({ name, isMounted }) => isMounted && copied.includes(name));
  // The deploy's own output lists the copied paths. This note omits them, so that the command line can print
  // one note for all services.
  return [...new Set(lost.map(({ host }) => hostName(state, host)))].map(
    (host) =>
      `${step.spec.Name}: new containers get a copy of the read-only project paths, and no longer see changes on ${host}: \`shoal compose up\` on that host mounts the paths again`,
  );
}
