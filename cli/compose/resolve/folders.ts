/** Resolves the paths of bind mounts, and notes which mounts tie services to hosts. */
import { join, resolve } from 'node:path';
import type { ClientBindSource } from '../../../protocol/base/contract/local-files.ts';
import { isSystemPath } from '../../../protocol/base/formats/folder.ts';
import type { MountDraft, ProjectDraft } from '../draft.ts';
import { type FileNote, note, problem, type Report } from '../report.ts';

interface Use {
  service: string;
  mount: MountDraft;
  /** the path as the file has it */
  written: string;
  /** several tasks of the service may run on one host at a time */
  hasReplicas: boolean;
}

/** The source of a bind mount that is not copied to the hosts with its service. */
export type BindSource = Pick<ClientBindSource, 'path' | 'written' | 'isOfProject'> & {
  /** the path on this machine, which may differ from `path` on the hosts */
  localPath?: string;
  /** a mount of it has `create_host_path: false` */
  mustExist?: true;
};

/** In the files `~` means `home`, and messages show paths from `cwd`. */
export interface PathContext {
  cwd: string;
  home: string | undefined;
  report: Report;
}

/**
 * Relative paths begin at the folder of the first file, as with Docker Compose. Undefined for another user's
 * home, `~ann`.
 */
export const absolutePath = (
  folder: string,
  written: string,
  home: string | undefined,
): string | undefined => {
  const [, user, below = ''] = /^~([^/]*)(.*)$/.exec(written) ?? [];
  if (user === undefined) return resolve(folder, written);
  return user === '' && home ? resolve(join(home, below)) : undefined;
};

/** Returns each source once. */
export const resolveFolders = (
  { services }: ProjectDraft,
  home: string | undefined,
  isWritten: (path: string) => boolean,
  report: Report,
): BindSource[] => {
  const uses = [...services].flatMap(([service, { volumes = [], scale, deploy }]) => {
    const hasReplicas =
      ((deploy?.replicas ?? scale)?.count ?? 1) > 1 || deploy?.update?.Order === 'start-first';
    return volumes
      .filter(({ type }) => type === 'bind')
      .map((mount): Use => ({ service, mount, written: mount.source, hasReplicas }));
  });
  for (const { service, mount, written } of uses) {
    const path = absolutePath(mount.folder, written, home);
    if (path !== undefined) mount.source = path;
    else problem(report, mount.at, `services.${service}.volumes`, `write ${written} as an absolute path`);
  }
  noteFolders(uses, isWritten, report);
  const sources = uses
    .filter(({ mount }) => !mount.isShared)
    .map(({ mount: { source: path, folder }, written }): BindSource => {
      const isOfProject = written.startsWith('.') || `${path}/`.startsWith(`${resolve(folder)}/`);
      const mustExist = uses.some(({ mount }) => mount.source === path && mount.mayCreate === false);
      return { path, written, isOfProject, ...(mustExist && { mustExist }) };
    });
  const wanted = sources.filter(({ path, isOfProject }) => isOfProject || !isSystemPath(path));
  return [...new Map(wanted.map((source) => [source.path, source])).values()];
};

const MAX_NAMED = 5;

/** Lists each text once: `./a, ./b`. */
const listed = (texts: string[]): string => {
  const all = [...new Set(texts)];
  const rest = all.length - MAX_NAMED;
  return [...all.slice(0, MAX_NAMED), ...(rest > 0 ? [`${rest} more`] : [])].join(', ');
};

const isRelative = ({ written }: Use): boolean => written.startsWith('.');

/** Notes, once for all services, which bind mounts tie them to hosts. */
const noteFolders = (uses: readonly Use[], isWritten: (path: string) => boolean, report: Report): void => {
  const add = (
    about: readonly Use[],
    message: (services: string, paths: string) => string,
    kind: FileNote['kind'] = 'bind-mount',
  ): void => {
    const [first] = about;
    if (!first) return;
    const text = message(
      listed(about.map(({ service }) => service)),
      listed(about.map(({ written }) => written)),
    );
    note(report, kind, first.mount.at, 'volumes', text);
  };
  const own = uses.filter(({ mount }) => !isSystemPath(mount.source) && !mount.isShared);
  const written = own.filter(({ mount }) => !mount.readOnly);
  const sharing = written.some(({ hasReplicas }) => hasReplicas)
    ? '. If all hosts share the folder, add `x-shoal: {shared: true}` to its mount'
    : '';
  const relative = listed(written.filter(isRelative).map((use) => use.written));
  add(
    written,
    (services) =>
      `writable bind mounts of ${services} stay on the first host that uses them, until you move them${relative && `. Files in ${relative} must be on that host; if you add :ro, small files are copied with the service`}${sharing}`,
    relative === '' && sharing === '' ? 'same-host' : 'bind-mount',
  );
  add(
    own.filter(({ mount }) => mount.readOnly && !isWritten(mount.source)),
    (services, paths) => `only hosts that have ${paths} can run ${services}`,
  );
  const users = Map.groupBy(uses, ({ mount }) => mount.source);
  // Read-only mounts allow updates that start the new task beside the old one.
  const isShared = ({ service, mount, hasReplicas }: Use): boolean =>
    mount.readOnly || hasReplicas || users.get(mount.source)!.some((use) => use.service !== service);
  add(
    uses.filter((use) => use.mount.relabel === 'Z' && isShared(use)),
    (_, paths) =>
      `with SELinux, Z gives only the newest container access to ${paths}: other services, replicas and the old task of an update lose access; use z`,
  );
};
