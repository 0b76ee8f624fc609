/** Refuses a build that would copy set-aside data into the image. A restore renames `uploads` to `uploads-aside-DATE-TIME`, which `.dockerignore` no longer matches. */
import { existsSync, globSync } from 'node:fs';
import { join, matchesGlob } from 'node:path';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { isSetAsideName } from '../../../protocol/base/formats/standby.ts';
import { shortList } from '../../../protocol/base/text/few-of.ts';
import { badRequest } from '../../base/failure.ts';
import { readTextFile } from '../../base/text/text-file.ts';

/** Returns the ignored paths, with `/uploads/*` as `uploads`. */
function ignoredPaths(file: string): string[] {
  const lines = tryOr('', () => readTextFile(file)).split('\n');
  const paths = lines.map((line) => line.trim().replace(/^\.?\/|\/\**$/g, ''));
  return paths.filter((path) => /^[^#!]/.test(path));
}

export function refuseSetAside(folder: string, dockerfile = join(folder, 'Dockerfile')): void {
  const own = `${dockerfile}.dockerignore`;
  const file = existsSync(own) ? own : join(folder, '.dockerignore');
  const ignored = ignoredPaths(file);
  // A search of all subfolders would slow down every build, so `**` stands for two levels at most.
  const patterns = ignored.map((path) => `${path.replaceAll('**/', '{,*/,*/*/}')}-aside-*`);
  // Unlike Docker's, the `*` of Node matches no leading dot.
  const undotted = (path: string): string => path.replaceAll('.', '_');
  const isIgnored = (found: string): boolean =>
    ignored.some((path) => matchesGlob(undotted(found), `${undotted(path)}{,/**}`));
  const leaked = globSync(patterns, { cwd: folder }).filter(
    (found) => isSetAsideName(found) && !isIgnored(found),
  );
  if (leaked.length === 0) return;
  throw badRequest(
    `nothing was built, since the image could get ${shortList(leaked)}, which a restore has set aside: move that out of the project, or add the line **/*-aside-* to ${file}`,
  );
}
