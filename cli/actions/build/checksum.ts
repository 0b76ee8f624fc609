/**
 * Computes the checksum of a build's sources. It is the same for every checkout, whatever its place, owner
 * and times.
 */
import { spawnSync } from 'node:child_process';
import { createHash, hash, scryptSync } from 'node:crypto';
import { createReadStream, existsSync, lstatSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { basename, dirname, isAbsolute, join } from 'node:path';
import dockerignore from '@balena/dockerignore';
import type { Io } from '../../base/io.ts';
import type { ImageBuild } from '../../compose/resolve/builds.ts';
import { hasBuildx } from './docker.ts';

/** Stands for sources without a checksum, which always count as changed. */
export const UNKNOWN_CHECKSUM = 'unknown';

/**
 * A larger context probably holds data that BuildKit never reads, so a build from its cache is quicker than a
 * checksum.
 */
const MAX_BYTES = 2 * 1024 ** 3;
const MAX_BYTES_AT_ONCE = 1024 ** 2;
/** Leaves out the permissions in which the usual umasks differ. */
const MODE_MASK = ~0o022;

/**
 * Adapts a pattern for the library, which follows Docker 19. Since then, more characters are literal, and
 * `**.log` matches by its suffix.
 */
const asToday = (line: string): string =>
  line.replace(/^([\s!]*\.?\/?)\*\*(?=[^/*?[\\]+$)/, '$1**/*').replace(/(?<!\\)[+()|{}]/g, '\\$&');

/**
 * BuildKit only reads what the Dockerfile copies, so a build may succeed beside the private files of a
 * database.
 */
function skipForbidden(error: unknown): void {
  if (Object(error).code !== 'EACCES') throw error;
}

/** Lists the paths that Docker gives to a build, without the content of `.git`. */
export function contextPaths(folder: string, ignoreFile = join(folder, '.dockerignore')): string[] {
  const text = existsSync(ignoreFile) ? new TextDecoder().decode(readFileSync(ignoreFile)) : '';
  const lines = text.split('\n');
  const rules = dockerignore.default({ ignorecase: false }).add(lines.map(asToday));
  const hasDeepException = lines.some((line) => /^\s*!.*(\/|\*\*)/.test(line));
  const paths: string[] = [];
  function visit(parent: string): void {
    try {
      for (const entry of readdirSync(join(folder, parent), { withFileTypes: true })) {
        const path = join(parent, entry.name);
        const isKept = !rules.ignores(entry.name === '.git' ? join(path, 'HEAD') : path);
        if (isKept) paths.push(path);
        if (entry.isDirectory() && entry.name !== '.git' && (isKept || hasDeepException)) visit(path);
      }
    } catch (error) {
      skipForbidden(error);
    }
  }
  visit('');
  return paths.sort();
}

async function fileSum(path: string, size: number): Promise<string> {
  if (size <= MAX_BYTES_AT_ONCE) return hash('sha256', readFileSync(path));
  const sum = createHash('sha256');
  for await (const bytes of createReadStream(path)) sum.update(bytes);
  return sum.digest('hex');
}

async function describe({ env }: Io, path: string): Promise<unknown> {
  // The files of `.git` differ between two clones of one commit.
  if (basename(path) === '.git')
    return spawnSync('git', ['rev-parse', 'HEAD'], { cwd: dirname(path), env, encoding: 'utf8' }).stdout;
  const stats = lstatSync(path);
  if (stats.isSymbolicLink()) return readlinkSync(path);
  return [stats.mode & MODE_MASK, stats.isFile() && (await fileSum(path, stats.size).catch(skipForbidden))];
}

/**
 * The name identifies the content of a base image or a Git commit. The code behind any other URL may have
 * changed.
 */
const COUNTS_BY_NAME = /^docker-image:|#[0-9a-f]{40}(:|$)/;

async function contextSum(io: Io, context: string, ignoreFile?: string): Promise<string> {
  if (!isAbsolute(context)) {
    if (COUNTS_BY_NAME.test(context)) return context;
    throw new Error(`${context} cannot be read for a checksum`);
  }
  const paths = contextPaths(context, ignoreFile);
  const bytes = paths.reduce((all, path) => all + lstatSync(join(context, path)).size, 0);
  if (bytes > MAX_BYTES) throw new RangeError(`${context} is too large for a checksum`);
  const sum = createHash('sha256');
  for (const path of paths) sum.update(JSON.stringify([path, await describe(io, join(context, path))]));
  return sum.digest('hex');
}

/** Returns undefined if the Dockerfile is inline or part of a URL. */
function dockerfileOf({ context, dockerfile, inline }: ImageBuild): string | undefined {
  if (inline !== undefined || !isAbsolute(context)) return undefined;
  const usual = [join(context, 'Dockerfile'), join(context, 'dockerfile')];
  return dockerfile ?? usual.find(existsSync) ?? usual[0];
}

/** Returns the Dockerfile or the context, if this machine lacks it. */
export function missingSource(wanted: ImageBuild): string | undefined {
  const needed = dockerfileOf(wanted) ?? wanted.context;
  return isAbsolute(needed) && !existsSync(needed) ? needed : undefined;
}

async function sumOf(io: Io, wanted: ImageBuild): Promise<string> {
  const dockerfile = dockerfileOf(wanted);
  const ownRules = `${dockerfile}.dockerignore`;
  // The classic builder does not read a Dockerfile's own `.dockerignore`.
  const hasOwnRules =
    dockerfile && existsSync(ownRules) && (io.env['DOCKER_BUILDKIT'] === '1' || (await hasBuildx(io)));
  const parts = [
    wanted.image,
    dockerfile ? readFileSync(dockerfile, 'latin1') : (wanted.inline ?? wanted.dockerfile),
    await contextSum(io, wanted.context, hasOwnRules ? ownRules : undefined),
    // As in Docker's cache, the value of a secret does not count.
    wanted.secrets.map(({ id }) => id),
  ];
  for (const [name, context] of wanted.contexts) parts.push(name, await contextSum(io, context));
  for (const [name, base] of wanted.bases) parts.push(name, await sumOf(io, base));
  const ofFiles = hash('sha256', JSON.stringify(parts));
  if (wanted.flags.length === 0) return ofFiles;
  // An argument may be a password. A slow hash hinders guessing it, even for somebody who has all the files.
  return scryptSync(JSON.stringify(wanted.flags), ofFiles, 32).toString('hex');
}

/** Sources that cannot be read are left to the build, which reports what is wrong with them. */
export const checksumOf = (io: Io, wanted: ImageBuild): Promise<string> =>
  sumOf(io, wanted).catch(() => UNKNOWN_CHECKSUM);
