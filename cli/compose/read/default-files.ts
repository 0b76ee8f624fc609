/** The compose files that a folder has by their names. Commands ask this before they load the parser. */
import { existsSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { CommandError, UsageError } from '../../base/failure.ts';

/** Names in the order in which Docker Compose looks for them. */
const DEFAULT_FILES = ['compose.yaml', 'compose.yml', 'docker-compose.yaml', 'docker-compose.yml'];

/** The override file, for changes that belong to one machine. It is merged only if the user names no files. */
const OVERRIDES = DEFAULT_FILES.map((name) => name.replace('.', '.override.'));

const firstIn = (cwd: string, names: readonly string[]): string | undefined =>
  names.find((name) => existsSync(join(cwd, name)));

export const defaultFiles = (cwd: string): string[] => {
  const found = firstIn(cwd, DEFAULT_FILES);
  if (!found)
    throw new UsageError(`this folder has no ${DEFAULT_FILES.join(', ')}: specify a file with -f FILE`);
  const override = firstIn(cwd, OVERRIDES);
  return override ? [found, override] : [found];
};

/** Returns the files of `start`, or of its nearest parent folder that has one, as paths from `cwd`. */
export const nearestFiles = (start: string, cwd: string): string[] => {
  for (let folder = start; ; folder = dirname(folder)) {
    if (firstIn(folder, DEFAULT_FILES))
      return defaultFiles(folder).map((name) => relative(cwd, join(folder, name)));
    if (folder === dirname(folder)) break;
  }
  const message = `there is no compose file in ${start} or in its parent folders: specify one with -f FILE`;
  throw new CommandError({ code: 'NOT_FOUND', message });
};

/** False if a command without flags certainly has no project here. A `.env` counts, since it may set `COMPOSE_FILE`. */
export const mayHaveProject = (cwd: string, env: Readonly<Record<string, string | undefined>>): boolean =>
  Boolean(env['COMPOSE_FILE'] || env['COMPOSE_ENV_FILES'] || firstIn(cwd, [...DEFAULT_FILES, '.env']));
