/**
 * Deploys files beside the compose file with their services. A read-only bind mount of a relative path
 * becomes a config, or a secret if only its owner may read it. Larger files stay bind mounts, and only hosts
 * that have them can run the service. So do files that a service writes, and dumps under `shoal deploy`,
 * since a copy would never change.
 */

import { spawnSync } from 'node:child_process';
import { join, resolve } from 'node:path';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { isPlaceholderFile } from '../../../protocol/base/formats/empty-folder.ts';
import { MAX_BYTES_BY_FILE_KIND as MOST_OF_KIND } from '../../../protocol/base/formats/files.ts';
import { isSystemPath } from '../../../protocol/base/formats/folder.ts';
import { DUMP_FILE_PATTERN, DUMP_FOLDER_PATTERN } from '../../../protocol/base/formats/word-lists.ts';
import { shortList } from '../../../protocol/base/text/few-of.ts';
import type { FileDraft, MountDraft, ProjectDraft } from '../draft.ts';
import type { LoadOptions } from '../names.ts';
import { isPrivateFile, MAX_FILES, type Packed, packPath, TooLarge } from '../read/folder.ts';
import { note, problem, type Report } from '../report.ts';
import type { BindSource } from './folders.ts';
import { type Writer, writersOf } from './writers.ts';

/**
 * Size limit for all such files of a stack. The rest of the stack's limit is left for declared configs and
 * secrets.
 */
const MAX_BYTES = 1000 * 1024;
const NOT_COPIED =
  'looks like dumps, so it is mounted from the host and not copied; write its absolute path to confirm that, or list it under `configs:` to send a copy';

/**
 * Turns small read-only bind mounts into configs and secrets. Returns the files that are not copied only
 * because they change between deploys, so that the deploy can look for them on the hosts.
 */
export const packProjectFiles = (
  project: ProjectDraft,
  writers: readonly Writer[],
  { mountsFolders, bound = [] }: Pick<LoadOptions, 'mountsFolders' | 'bound'>,
  report: Report,
): BindSource[] => {
  const leftBehind: BindSource[] = [];
  const declared = { config: new Map(project.configs), secret: new Map(project.secrets) };
  /** names by path, since several services may mount one file */
  const taken = new Map<string, { source: string; packed: Packed }>();
  let room = MAX_BYTES;
  const take = (mount: MountDraft, service: string): boolean => {
    const path = resolve(mount.folder, mount.source);
    if (!canTravel(mount) || isSystemPath(path) || bound.includes(path)) return false;
    const isWritten = (one: string): boolean => writersOf(one, writers).length > 0;
    const isOfDumps = !mountsFolders && hasDumps(mount, () => entriesIn(path));
    if (isOfDumps) note(report, 'dumps', mount.at, 'volumes', `${mount.source} ${NOT_COPIED}`);
    const inside = isOfDumps || writers.length > 0 ? entriesIn(path) : [];
    // A symbolic link in the folder may lead to written files.
    if (isOfDumps || isWritten(path) || inside.some((entry) => isWritten(join(path, entry.path)))) {
      leftBehind.push(...filesAmong(inside, path, mount.source));
      return false;
    }
    const packed = taken.get(path)?.packed ?? pack(path, room, mount, report);
    if (!packed) return false;
    const kind = packed.isPrivate ? 'secret' : 'config';
    const source = taken.get(path)?.source ?? freeName(declared[kind], mount.source);
    if (!taken.has(path)) {
      room -= packed.bytes;
      taken.set(path, { source, packed });
      declared[kind].set(source, draftOf(mount, packed));
    }
    const draft = project.services.get(service);
    const target = mount.target.replace(/\/+$/, '');
    draft?.files?.push({ at: mount.at, kind, source, target, ...packed.place });
    const key = `services.${service}.volumes`;
    const form = packed.isPrivate ? ' as a secret' : '';
    note(
      report,
      'copied',
      mount.at,
      key,
      `${mount.source} is copied to the hosts with the service${form}; deploy again after a change`,
      mount.source,
    );
    return true;
  };
  for (const [name, draft] of project.services) {
    draft.files = [...(draft.files ?? [])];
    if (draft.volumes) draft.volumes = draft.volumes.filter((mount) => !take(mount, name));
  }
  project.configs = declared.config;
  project.secrets = declared.secret;
  return leftBehind;
};

type Entries = NonNullable<Packed['content']['folder']>;

/** Lists the content of a folder that is small enough to be copied. */
const entriesIn = (path: string): Entries => tryOr([], () => packPath(path, MAX_BYTES)?.content.folder ?? []);

const filesAmong = (entries: Entries, folder: string, written: string): BindSource[] =>
  entries
    .filter(({ path, content }) => content !== undefined && !path.split('/').some(isPlaceholderFile))
    .map(({ path }) => ({
      path: join(folder, path),
      written: `${written.replace(/\/+$/, '')}/${path}`,
      isOfProject: true,
    }));

const canTravel = ({ type, source, target, readOnly, isShared, options }: MountDraft): boolean =>
  type === 'bind' &&
  source.startsWith('.') &&
  readOnly &&
  !isShared &&
  options === undefined &&
  /[^/]/.test(target) &&
  !target.split('/').includes('..');

/**
 * A mount with a program belongs to the release, and no host has it by itself. So if a private file makes it
 * too large, it must not become a bind mount.
 */
function whyProgramCannotTravel({ content, place }: Packed, source: string): string | null {
  const files = content.folder?.filter((one) => one.content !== undefined) ?? [{ path: '', ...place }];
  if (files.every(({ mode = 0 }) => (mode & 0o111) === 0)) return null;
  const names = files
    .filter(({ mode = 0 }) => isPrivateFile({ mode }))
    .map(({ path }) => `${source}/${path}`.replace(/\/+/g, '/').replace(/\/$/, ''));
  return `${source} is larger than the ${MOST_OF_KIND.secret / 1024} KB of a secret, and not everybody may read ${shortList(names)}: mount what is private separately, or run \`chmod o+r\` on it if it is no secret`;
}

const pack = (path: string, most: number, { at, source }: MountDraft, report: Report): Packed | undefined => {
  try {
    const packed = packPath(path, most);
    if (!packed?.isPrivate || packed.bytes <= MOST_OF_KIND.secret) return packed;
    const why = whyProgramCannotTravel(packed, source);
    if (why === null) throw new TooLarge();
    problem(report, at, 'volumes', why);
    return undefined;
  } catch (error) {
    if (!(error instanceof TooLarge)) throw error;
    const limit = `only ${MAX_FILES} files of ${MAX_BYTES / 1024} KB in total can be copied with their services, and only ${MOST_OF_KIND.secret / 1024} KB if a file is not world-readable`;
    note(
      report,
      'not-copied',
      at,
      'volumes',
      `${source} is not copied to the hosts: ${limit}; put it into a volume or, if everybody may read it, into the image`,
    );
    return undefined;
  }
};

const draftOf = ({ at, folder, source }: MountDraft, { content }: Packed): FileDraft => ({
  at,
  folder,
  lookup: () => undefined,
  file: source,
  taken: content,
});

const MAX_BASE_LENGTH = 60;

/** `./conf/nginx.conf` becomes `conf-nginx.conf`, with a number if the file has a config of that name. */
const freeName = (configs: ReadonlyMap<string, unknown>, written: string): string => {
  const plain = written.replace(/^[^a-zA-Z0-9]+|[^a-zA-Z0-9]+$/g, '').replace(/[^\w.]+/g, '-');
  const base = plain.slice(-MAX_BASE_LENGTH) || 'files';
  for (let number = 1; ; number++) {
    const name = number === 1 ? base : `${base}.${number}`;
    if (!configs.has(name)) return name;
  }
};

/** A database reads the files here only to fill a new volume, on whichever host that is. */
const FIRST_DATA = '/docker-entrypoint-initdb.d';

/** A dump in git belongs to a release, like the data of a preview. */
const areInGit = (paths: string[], cwd: string): boolean =>
  spawnSync('git', ['ls-files', '--error-unmatch', '--', ...paths], { cwd, stdio: 'ignore' }).status === 0;

/**
 * Recognizes a mount of database dumps. They change between deploys, so a copy would let a restore read an
 * old one. `filesIn` lists the mount's content. A folder `./backup` may have only scripts, which are copied
 * as usual.
 */
function hasDumps({ source, target, folder }: MountDraft, filesIn: () => { path: string }[]): boolean {
  if (!DUMP_FOLDER_PATTERN.test(source) || target.startsWith(FIRST_DATA)) return false;
  const paths = [source, ...filesIn().map(({ path }) => join(source, path))];
  const dumps = paths.filter((path) => DUMP_FILE_PATTERN.test(path));
  return dumps.length > 0 && !areInGit(dumps, folder);
}
