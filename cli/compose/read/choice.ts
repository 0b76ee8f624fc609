/**
 * Decides which files, variables and profiles a command means, as Docker Compose does: flags win, then the
 * caller's `COMPOSE_*` variables, then those of `.env`.
 */
import { delimiter, dirname, join, relative, resolve } from 'node:path';
import { STDIN } from '../../base/text/text-file.ts';
import type { Report } from '../report.ts';
import { nearestFiles } from './default-files.ts';
import { lookupWithFiles, type Source } from './files.ts';
import type { Lookup } from './interpolate.ts';

export interface ProjectArgs {
  /** in the order of the command line; `-` means standard input */
  files?: string[] | undefined;
  /** files with variables instead of `.env` */
  envFiles?: string[] | undefined;
  profiles?: string[] | undefined;
  /** replaces the folder of the first file */
  projectDirectory?: string | undefined;
  /** for a command that reads the project more than once */
  texts?: Source['texts'];
  cwd: string;
  /** the caller's environment */
  env: Readonly<Record<string, string | undefined>>;
}

export interface ProjectChoice {
  files: Source[];
  /** folder of the first file, where relative paths begin */
  folder: string;
  lookup: Lookup;
  profiles: string[];
}

const listed = (text: string | undefined, separator: string): string[] | undefined => {
  const parts = text?.split(separator).map((part) => part.trim());
  const all = parts?.filter((part) => part !== '');
  return all?.length ? all : undefined;
};

export const chooseProject = (given: ProjectArgs, report: Report): ProjectChoice => {
  const { cwd, env, projectDirectory, texts } = given;
  const outer: Lookup = (name) => (Object.hasOwn(env, name) ? env[name] : undefined);
  const sourceOf = (name: string): Source => ({
    path: name === '-' ? STDIN : resolve(cwd, name),
    name,
    texts,
  });
  const folderOf = ([first]: string[] = []): string =>
    resolve(cwd, projectDirectory ?? (first === undefined ? '.' : dirname(first)));
  const beside = (folder: string): Source => {
    const path = join(folder, '.env');
    return { path, name: relative(cwd, path) };
  };

  const envFiles = given.envFiles ?? listed(env['COMPOSE_ENV_FILES'], ',');
  const start = folderOf(given.files);
  const variables = envFiles
    ? lookupWithFiles(outer, envFiles.map(sourceOf), report, false)
    : lookupWithFiles(outer, [beside(start)], report, true);
  const separator = variables('COMPOSE_PATH_SEPARATOR') || delimiter;
  const named = given.files ?? listed(variables('COMPOSE_FILE'), separator);
  const files = named ?? nearestFiles(start, cwd);
  const folder = folderOf(files);
  return {
    files: files.map(sourceOf),
    folder,
    lookup:
      envFiles || folder === start ? variables : lookupWithFiles(variables, [beside(folder)], report, true),
    profiles: given.profiles ?? listed(variables('COMPOSE_PROFILES'), ',') ?? [],
  };
};
