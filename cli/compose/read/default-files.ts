/** Finds a folder's compose files by their default names. Commands check this before they load the parser. */
import { existsSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { UsageError } from '../../base/failure.ts';

/** Names in the order in which Docker Compose looks for them. */
const DEFAULT_FILES = ['compose.yaml', 'compose.yml', 'docker-compose.yaml', 'docker-compose.yml'];

/**
 * The override file, for changes that belong to one machine. It is merged only if the user names no files.
 */
const OVERRIDES = DEFAULT_FILES.map((name) => name.replace('.', '.override.'));

const firstIn = (cwd: string, names: readonly string[]): string | undefined =>
  names.find((name) => existsSync(join(cwd, name)));

export class NoComposeFile extends UsageError {}

function nearestFolder(folder: string): string | undefined {
  if (firstIn(folder, DEFAULT_FILES)) return folder;
  return folder === dirname(folder) ? undefined : nearestFolder(dirname(folder));
}

/** Returns the files of `start`, or of its nearest parent folder that has one, as paths from `cwd`. */
export const nearestFiles = (start: string, cwd: string): string[] => {
  const folder = nearestFolder(start);
  if (folder === undefined)
    throw new NoComposeFile(
      `there is no compose file in ${start} or in its parent folders: specify one with -f FILE`,
    );
  const names = [DEFAULT_FILES, OVERRIDES].flatMap((choices) => firstIn(folder, choices) ?? []);
  return names.map((name) => relative(cwd, join(folder, name)));
};

/**
 * False if a command without flags certainly has no project here. A `.env` counts, since it may set
 * `COMPOSE_FILE`.
 */
export const mayHaveProject = (cwd: string, env: Readonly<Record<string, string | undefined>>): boolean =>
  Boolean(env['COMPOSE_FILE'] || env['COMPOSE_ENV_FILES'] || firstIn(cwd, ['.env']) || nearestFolder(cwd));
