/** Decides which of a project's copied folders its containers mount directly, on the host that has them (rule D6). */

import type { LiveFolder, ProjectFolder } from '../../../base/contract/local-files.ts';
import { limited } from '../../../base/formats/rights.ts';
import type { Deploy } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { sameValue } from '../../../base/wire/same.ts';
import { hostName, isOnlyMember } from '../../../membership/verdict/view.ts';
import { usesOf } from '../../../model/files/uses.ts';
import type { Content } from '../../../model/objects/files/content.ts';
import { readVersion, versions } from '../../../model/objects/files/versions.ts';
import { cloneOf } from '../../../model/services/options/clone.ts';
import { tasksOf } from '../../../views/queries/tasks.ts';
import type { Step } from '../../guards/change.ts';
import { keyOf } from '../objects/new-files.ts';

/** The inode tells that a build has deleted the folder and made a new one. Its device is left out, since a reboot may change that. */
const originOf = ({ self }: State, { path, inode }: ProjectFolder) => ({
  host: self,
  path,
  inode: inode.slice(inode.indexOf(':') + 1),
});

function judge(state: State, folder: ProjectFolder): LiveFolder | null {
  // The kind does not count, since a new private file turns a config into a secret.
  const isCopy = ({ name }: { name: string }): boolean => folder.key.endsWith(` ${name}`);
  const services = [...state.services.values()].filter(({ spec }) => cloneOf(spec) === undefined);
  const users = services.flatMap((service) =>
    usesOf(service.spec)
      .filter(isCopy)
      .map(({ id }) => ({ service, id })),
  );
  // With several hosts, replicas would serve different files.
  if (users.length === 0) return isOnlyMember(state) ? { folder, isLive: false, isSeenByAll: false } : null;
  const last = versions(state.table).find((one) => isCopy(one) && one.origin?.host === state.self);
  // What has always been a copy stays one, so that no container is replaced.
  if (!last) return null;
  const isSeenByAll = users.every(({ service, id }) => {
    const isSame = sameValue(readVersion(state.table, id)?.origin, originOf(state, folder));
    const runsHere = tasksOf(state, service).every(({ hostId }) => !hostId || hostId === state.self);
    return isSame && runsHere;
  });
  return { folder, isLive: last.origin?.path === folder.path, isSeenByAll };
}

/** `folders`: those of the client that this host sees too. */
export function judgeFolders(state: State, folders: readonly ProjectFolder[]): LiveFolder[] {
  // A direct mount may need a label for SELinux, and a snap sees only parts of its host.
  const { hasSelinux, isSnap } = state.local.engine ?? {};
  return hasSelinux || isSnap ? [] : folders.flatMap((folder) => judge(state, folder) ?? []);
}

/** Gives the files of a deploy their folders on this host. Only an admin may choose those. */
export function withOrigins(state: State, { files = [], liveFolders = [], user }: Deploy): Content[] {
  if (limited(user)) return files;
  return files.map((file) => {
    const folder = liveFolders.find(({ key }) => key === keyOf(file));
    return folder && file.isFolder ? { ...file, origin: originOf(state, folder) } : file;
  });
}

/** Says when the tasks that have mounted a folder so far will not all mount the client's. */
export function liveFolderNotes(state: State, files: readonly Content[], { held, spec }: Step): string[] {
  return (held ? usesOf(held.spec) : []).flatMap((former) => {
    const origin = readVersion(state.table, former.id)?.origin;
    const sent = files.find(({ name, isFolder }) => isFolder && name === former.name);
    const use = usesOf(spec).find(({ name }) => name === former.name);
    if (!origin || !sent || !use) return [];
    const host = hostName(state, origin.host);
    if (sent.origin && isOnlyMember(state)) return [];
    if (sent.origin)
      return `only its tasks on ${host} see changes to ${sent.origin.path} at once, and those on other hosts need a deploy`;
    if (use.id === former.id) return `its tasks on ${host} still mount ${origin.path}, so keep that folder`;
    return `its tasks now get a copy of your files, and no longer see changes to ${origin.path} on ${host}`;
  });
}
