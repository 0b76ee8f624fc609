/**
 * Finds the services that write to the source of a read-only bind mount, so that the reading service runs on
 * their host (rule D6).
 */
import { realpathSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { isPathWithin, isSystemPath } from '../../../protocol/base/formats/folder.ts';
import { READS_FOLDERS_LABEL } from '../../../protocol/base/formats/labels.ts';
import { hasTemplate } from '../../../protocol/base/formats/templates.ts';
import type { MountDraft, ProjectDraft, ServiceDraft } from '../draft.ts';
import { note, type Report } from '../report.ts';
import { absolutePath } from './folders.ts';
import { isBindVolume } from './volumes.ts';

/** A file or folder that a service mounts for writing. */
export interface Writer {
  service: string;
  path: string;
  /** the path with its symbolic links resolved */
  real: string;
  /** the path is the project's folder, or lies above it */
  isWholeProject: boolean;
  /**
   * `one`: the path ties the service to a host, which readers can follow; `all`: every host has the same
   * files
   */
  hosts: 'one' | 'all' | 'unknown';
}

/** Resolves symbolic links as far as the path exists, since a writer may create the rest later. */
function realPath(path: string): string {
  const real = tryOr(undefined, () => realpathSync(path));
  if (real !== undefined) return real;
  const parent = dirname(path);
  return parent === path ? path : join(realPath(parent), basename(path));
}

const isGlobal = ({ deploy }: ServiceDraft): boolean => deploy?.mode?.startsWith('global') ?? false;

/** Includes the services of profiles that are not chosen, since a later deploy may start them. */
export function findWriters(project: ProjectDraft, home: string | undefined): Writer[] {
  const services = [...project.services, ...(project.unchosenDrafts ?? [])];
  return services.flatMap(([service, draft]) =>
    (draft.volumes ?? []).flatMap((mount): Writer[] => {
      const volume = mount.type === 'volume' ? project.volumes?.get(mount.source) : undefined;
      const device = volume && isBindVolume(volume) ? volume.options?.get('device') : undefined;
      const written = mount.type === 'bind' ? mount.source : device;
      if (mount.readOnly || written === undefined) return [];
      const { folder, isShared } = volume ?? mount;
      const path = absolutePath(folder, written, home);
      if (path === undefined || isSystemPath(path)) return [];
      const real = realPath(path);
      const isWholeProject = isPathWithin(realPath(folder), real);
      const isTied = !volume && !isGlobal(draft) && !hasTemplate(path);
      const hosts = isShared ? 'all' : isTied ? 'one' : 'unknown';
      return [{ service, path, real, isWholeProject, hosts }];
    }),
  );
}

/**
 * Lists the writers of a path, and of the paths above and below it. A mount of the whole project, such as
 * `.:/app`, does not count for the paths below it: it is there for the code, and nobody expects it to change
 * `./nginx.conf`.
 */
export function writersOf(path: string, writers: readonly Writer[]): Writer[] {
  const real = realPath(path);
  return writers.filter((writer) => {
    if (isPathWithin(writer.path, path) || isPathWithin(writer.real, real)) return true;
    return !writer.isWholeProject && (isPathWithin(path, writer.path) || isPathWithin(real, writer.real));
  });
}

const isReader = ({ type, source, readOnly, isShared }: MountDraft): boolean =>
  type === 'bind' && readOnly && !isShared && !isSystemPath(source);

/**
 * Records for each service the folders that it reads and a service writes. The sources of bind mounts must be
 * absolute.
 */
export function followWriters(
  project: ProjectDraft,
  writers: readonly Writer[],
  home: string | undefined,
  report: Report,
): void {
  noteWrittenFiles(project, writers, home, report);
  const withoutException = writers.map((writer) => ({ ...writer, isWholeProject: false }));
  for (const [name, draft] of project.services) {
    const mounts = (draft.volumes ?? []).filter(isReader);
    if (mounts.length === 0) continue;
    const folders = mounts.flatMap((mount) => follow(name, draft, mount, writers, report));
    // A stored file sets the label explicitly, since it has neither the project's folder nor the other
    // profiles.
    const labels = new Map(draft.deploy?.labels);
    const stated = labels.get(READS_FOLDERS_LABEL);
    if (labels.delete(READS_FOLDERS_LABEL)) draft.deploy = { ...draft.deploy, labels };
    const hasWriters = mounts.some(({ source }) => writersOf(source, withoutException).length > 0);
    if (stated !== undefined || hasWriters)
      draft.readsFolders = stated ?? JSON.stringify([...new Set(folders)].sort());
  }
}

const shownFrom = (folder: string, path: string): string =>
  isPathWithin(path, resolve(folder)) ? `./${relative(folder, path)}` : path;

/** Warns of configs and secrets whose file a service writes, since their users get a copy. */
function noteWrittenFiles(
  project: ProjectDraft,
  writers: readonly Writer[],
  home: string | undefined,
  report: Report,
): void {
  const uses = [...project.services.values()].flatMap(({ files = [] }) => files);
  for (const section of ['configs', 'secrets'] as const) {
    for (const [name, { at, folder, file, taken }] of project[section] ?? []) {
      const isUsed = uses.some(({ kind, source }) => `${kind}s` === section && source === name);
      if (!isUsed || taken || file === undefined) continue;
      const path = absolutePath(folder, file, home);
      const [writer] = path === undefined ? [] : writersOf(path, writers);
      if (!writer) continue;
      const shown = shownFrom(folder, writer.path);
      const message = `${writer.service} writes ${shown}, but ${file} is copied only when you deploy: to see its changes, mount ${shown}:/PATH:ro under volumes instead`;
      note(report, 'written-file', at, `${section}.${name}.file`, message);
    }
  }
}

/** Returns the folders on whose host a reader has to run, with a note for each writer. */
function follow(
  name: string,
  draft: ServiceDraft,
  { at, source, folder }: MountDraft,
  writers: readonly Writer[],
  report: Report,
): string[] {
  const key = `services.${name}.volumes`;
  const isStated = draft.deploy?.labels?.has(READS_FOLDERS_LABEL);
  return writersOf(source, writers).flatMap(({ service, path, hosts }) => {
    if (hosts === 'all') return [];
    const shown = shownFrom(folder, path);
    if (hosts === 'one' && !isGlobal(draft)) {
      if (!isStated)
        note(report, 'same-host', at, key, `${service} writes ${shown}, so its readers run on the same host`);
      return path;
    }
    note(
      report,
      'written-file',
      at,
      key,
      `${name} sees what ${service} writes to ${shown} only on a host that runs both`,
    );
    return [];
  });
}
