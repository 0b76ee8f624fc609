/** Reads the content of configs and secrets that services use, and names them for the mesh. */
import { statSync } from 'node:fs';
import { relative, resolve } from 'node:path';
import type { FileInput } from '../../../protocol/base/contract/files.ts';
import { MAX_BYTES_BY_FILE_KIND } from '../../../protocol/base/formats/files.ts';
import { readUpTo } from '../../base/text/text-file.ts';
import type { FileDraft, FileUseDraft, ProjectDraft } from '../draft.ts';
import { isPipe } from '../read/files.ts';
import { MAX_FILES, type Packed, packPath, TooLarge } from '../read/folder.ts';
import { noteUse } from '../read/variable-uses.ts';
import { problem, type Report } from '../report.ts';
import { absolutePath, type PathContext } from './folders.ts';

const declaredIn = (project: ProjectDraft, { kind, source }: FileUseDraft): FileDraft | undefined =>
  project[`${kind}s`]?.get(source);

/**
 * Prefixes the name of a config or secret with its stack, as for volumes, unless the compose file sets
 * another name.
 */
export const fileName = (stack: string, use: FileUseDraft, project: ProjectDraft): string => {
  const { external = false, name } = declaredIn(project, use) ?? {};
  return name ?? (external ? use.source : `${stack}_${use.source}`);
};

/** Returns each file once, however many services use it. External files are in the mesh already. */
export const readFiles = (project: ProjectDraft, stack: string, caller: PathContext): FileInput[] => {
  const found = new Map<string, FileInput>();
  for (const [service, { files = [] }] of [
    ...project.services,
    ['', { files: project.backupSecrets }] as const,
  ]) {
    for (const use of files) {
      const { kind, source } = use;
      const declared = declaredIn(project, use);
      const name = fileName(stack, use, project);
      if (!declared) {
        const key = `services.${service}.${kind}s`;
        problem(
          caller.report,
          use.at,
          key,
          `no ${kind} '${source}': define it under the top-level ${kind}s key`,
        );
      } else if (!declared.external && !found.has(`${kind} ${name}`)) {
        const content = contentOf(declared, `${kind}s.${source}`, kind, caller);
        if (content) found.set(`${kind} ${name}`, { kind, name, ...content });
      }
    }
  }
  return [...found.values()];
};

/** Returns the paths of the configs and secrets that services get from disk, by `KIND NAME`. */
export const pathsOfFiles = (project: ProjectDraft, stack: string) => {
  const filePaths = new Map<string, string>();
  const projectPaths = new Map<string, string>();
  for (const use of [...project.services.values()].flatMap(({ files = [] }) => files)) {
    const declared = declaredIn(project, use);
    if (declared?.file === undefined) continue;
    const key = `${use.kind} ${fileName(stack, use, project)}`;
    filePaths.set(key, declared.file);
    if (declared.taken) projectPaths.set(key, resolve(declared.folder, declared.file));
  }
  return { filePaths, projectPaths };
};

const contentOf = (
  { at, folder, lookup, file, content, environment, taken }: FileDraft,
  key: string,
  kind: FileUseDraft['kind'],
  { cwd, home, report }: PathContext,
): Pick<FileInput, 'content' | 'folder'> | undefined => {
  if (taken) return taken;
  if (content !== undefined) return { content: base64(content) };
  if (environment !== undefined) {
    const value = lookup(environment);
    if (value && kind === 'config')
      noteUse(report, `${key}.environment`, {
        set: [],
        unset: [],
        around: [],
        values: [{ name: environment, value }],
      });
    if (value !== undefined) return { content: base64(value) };
    problem(report, at, `${key}.environment`, `the variable ${environment} is not set`);
    return undefined;
  }
  if (file === undefined) return undefined;
  const path = absolutePath(folder, file, home);
  const read = path === undefined ? 'write it as an absolute path' : readSmall(path, kind, report);
  if (typeof read !== 'string') return read;
  problem(report, at, `${key}.file`, `${path === undefined ? file : relative(cwd, path)}: ${read}`);
  return undefined;
};

/**
 * Advice for a file that is too large. It differs for secrets, since anyone who can pull an image could read
 * one in it.
 */
const SMALLER = {
  config: 'put it into the image or a volume',
  secret: 'move the parts that are not secret into a config or the image',
};

const base64 = (text: string): string => Buffer.from(text).toString('base64');

/**
 * Returns the file's content, or one clause that says why it cannot be read. Reads it only once, since a pipe
 * such as `/dev/fd/63` is empty after that.
 */
const readSmall = (path: string, kind: FileUseDraft['kind'], report: Report): Packed['content'] | string => {
  if (report.refusesPipes && isPipe(path)) return 'a pipe, not a file';
  try {
    const found = statSync(path);
    if (found.isDirectory() && kind === 'config')
      return (
        packPath(path, MAX_BYTES_BY_FILE_KIND.config)?.content ??
        'this folder has an entry that is not a readable file or folder'
      );
    if (found.isDirectory())
      return `this is a folder; mount it under volumes of the service, as ./${kind}s:/PATH:ro`;
    const bytes = readUpTo(path, MAX_BYTES_BY_FILE_KIND[kind]);
    if (bytes.length <= MAX_BYTES_BY_FILE_KIND[kind]) return { content: bytes.toString('base64') };
    return `larger than the limit of ${MAX_BYTES_BY_FILE_KIND[kind]} bytes; ${SMALLER[kind]}`;
  } catch (error) {
    if (error instanceof TooLarge)
      return `a folder may have ${MAX_FILES} entries and ${MAX_BYTES_BY_FILE_KIND.config} bytes at most; ${SMALLER.config}`;
    const code = error instanceof Error && 'code' in error ? error.code : undefined;
    return code === 'ENOENT' ? 'there is no such file' : `cannot be read (${String(code)})`;
  }
};
