/** Decides which of a project's copied folders its containers mount directly, on the host that has them (rule D6). */

import type { LiveFolder } from '../../../base/contract/local-files.ts';
import { limited } from '../../../base/formats/rights.ts';
import type { Deploy } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { hostName, isOnlyMember } from '../../../membership/verdict/view.ts';
import { usesOf } from '../../../model/files/uses.ts';
import type { Content } from '../../../model/objects/files/content.ts';
import { livePathOf, readVersion } from '../../../model/objects/files/versions.ts';
import { tasksOf } from '../../../views/queries/tasks.ts';
import type { Step } from '../../guards/change.ts';
import { keyOf } from '../objects/new-files.ts';

/** Lists the services that use a file, each with the path that this host mounts in its place. */
const usersOf = (state: State, key: string) =>
  [...state.services.values()].flatMap((service) =>
    usesOf(service.spec)
      // A new private file turns a folder's copy from a config into a secret.
      .filter(({ name }) => key.endsWith(` ${name}`))
      .map(({ id }) => ({ service, path: livePathOf(state, id) })),
  );

/** `folders`: those of the client that this host sees too. */
export function judgeFolders(state: State, folders: readonly { key: string; path: string }[]): LiveFolder[] {
  // A direct mount may need a label for SELinux, and a snap sees only parts of its host.
  const { hasSelinux, isSnap } = state.local.engine ?? {};
  if (hasSelinux || isSnap) return [];
  return folders.flatMap(({ key, path }) => {
    const users = usersOf(state, key);
    const isLive = users.some((user) => user.path !== undefined);
    // A deployed copy stays one, so that no container is replaced. With several hosts, replicas would serve different files.
    const mayBecomeLive = users.length === 0 && isOnlyMember(state);
    if (!isLive && !mayBecomeLive) return [];
    const tasks = users.flatMap(({ service }) => tasksOf(state, service));
    const runsHere = tasks.every(({ hostId }) => !hostId || hostId === state.self);
    const isSeenByAll = isLive && runsHere && users.every((user) => user.path === path);
    return { key, path, isLive, isSeenByAll };
  });
}

/** Gives the files of a deploy their folders on this host. A deployer may not mount those. */
export function withOrigins({ self }: State, { files = [], liveFolders, user }: Deploy): Content[] {
  return files.map((file) => {
    const path = file.isFolder && !limited(user) ? liveFolders?.[keyOf(file)] : undefined;
    return path === undefined ? file : { ...file, origin: { host: self, path } };
  });
}

/** Says when containers that have seen each change of a folder may no longer do so. */
export function liveFolderNotes(state: State, files: readonly Content[], { held, spec }: Step): string[] {
  return (held ? usesOf(held.spec) : []).flatMap((former) => {
    const origin = readVersion(state.table, former.id)?.origin;
    const use = usesOf(spec).find(({ name }) => name === former.name);
    if (!origin || !use) return [];
    const host = hostName(state, origin.host);
    const version = readVersion(state.table, use.id) ?? files.find((file) => keyOf(file) === keyOf(use));
    if (!version?.origin)
      return `its tasks now get a copy of your files, and no longer see changes to ${origin.path} on ${host}`;
    if (isOnlyMember(state)) return [];
    return `only its tasks on ${host} see changes to ${version.origin.path} at once, and those on other hosts need a deploy`;
  });
}
