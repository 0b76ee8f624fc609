/**
 * Finds the package for a processor: from `--package`, this installation, its release, npm or a member, in
 * that order.
 */
import { copyFileSync, createWriteStream, mkdirSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { fileURLToPath } from 'node:url';
import { badRequest } from '../../base/failure.ts';
import { OWN_VERSION, versionText } from '../../base/process/own-version.ts';
import { type Package, type Processor, readPackage } from '../../install/archive.ts';
import { hasMachineCode, makePackage, programOf, unpack } from '../../install/make.ts';
import type { Job } from './job.ts';
import { downloadReleased } from './released.ts';
import { reasonOf, type Shell } from './shell.ts';

/** Yields shells on members whose program may be copied for this processor. */
type Members = (processor: Processor) => AsyncIterable<Shell>;

export interface Packages {
  /** the version of `--package`, or else of this program */
  version: string;
  /** `name`: the host that needs it, for messages */
  get(processor: Processor, name: string): Promise<Package>;
}

/** the checkout or installation that runs */
const ROOT = fileURLToPath(new URL('../../..', import.meta.url)).replace(/\.build\/[^/]+\/$/, '');

const messageOf = (error: unknown): string => Object(error).cause?.message || Object(error).message;

async function download(url: string, file: string): Promise<string> {
  const { ok, status, body } = await fetch(url);
  if (!ok || !body) throw new Error(`the server answers ${status}`);
  await pipeline(body, createWriteStream(file));
  return file;
}

async function readGiven({ context, work, doing }: Job, source: string, index: number): Promise<Package> {
  const isUrl = /^https?:\/\//.test(source);
  // Leave a login and a signature out of messages.
  const shown = isUrl ? source.replace(/\/\/[^/]*@/, '//').replace(/\?.*/, '') : source;
  doing(`reading ${shown}`);
  try {
    if (!isUrl) return await readPackage(resolve(context.io.cwd, source));
    if (/^https?:\/\/[^/]*@/.test(source))
      throw new Error('a URL with a login is not supported; download it first');
    if (source.startsWith('http:'))
      context.tell('warning: without https anybody on the network path can modify the package');
    context.tell(`downloading ${shown}`);
    return await readPackage(await download(source, join(work, `given-${index}.tgz`)));
  } catch (error) {
    throw badRequest(`--package ${shown}: ${messageOf(error)}`);
  }
}

/** Reads the packages of `--package`, in their order. */
export async function readAllGiven(job: Job, sources: readonly string[]): Promise<Package[]> {
  const known: Package[] = [];
  for (const [index, source] of sources.entries()) known.push(await readGiven(job, source, index));
  const versions = new Set(known.map(versionText));
  if (versions.size > 1)
    throw badRequest(
      `the packages given with --package have different versions (${[...versions].join(' and ')}): use only one version`,
    );
  return known;
}

async function copyFrom(member: Shell, processor: Processor, { context, work }: Job): Promise<Package> {
  context.tell(`copying shoal from ${member.name}`);
  member.doing('sending its copy of shoal');
  const ran = await member.run('tar -czf - -C /opt/shoal/current/ --exclude=.cache .');
  if (ran.code !== 0) throw badRequest(`cannot copy shoal from ${member.name}: ${reasonOf(ran)}`);
  const archive = join(work, 'member.tgz');
  writeFileSync(archive, ran.out);
  return readPackage(await makePackage(await unpack(archive, work), processor, work));
}

async function make(job: Job, processor: Processor, members: Members): Promise<Package> {
  const { context, work } = job;
  const cached = await cachedPackage(job, processor);
  if (cached) return cached;
  job.doing(`building the package for linux-${processor}`);
  try {
    const program = await programOf(ROOT, work);
    const fetching = hasMachineCode(program, processor) ? '' : ', with its Node.js from npm';
    context.tell(`building the package for linux-${processor}${fetching}`);
    const made = await readPackage(await makePackage(program, processor, work));
    cachePackage(job, made);
    return made;
  } catch (error) {
    const why = `the package for linux-${processor} cannot be built here, since ${messageOf(error)}`;
    for await (const member of members(processor)) {
      context.tell(`note: ${why}`);
      return copyFrom(member, processor, job);
    }
    throw badRequest(`${why}: provide one with --package FILE or --package URL`);
  }
}

/** Reads the packages of `--package` at once, and makes others when they are needed. */
export async function openPackages(
  job: Job,
  sources: readonly string[],
  members: Members,
): Promise<Packages> {
  const known = await readAllGiven(job, sources);
  return {
    version: (known[0] ?? OWN_VERSION).version,
    async get(processor, name) {
      const found = known.find((one) => one.processor === processor);
      if (found) return found;
      if (sources.length > 0)
        throw badRequest(`${name} needs the package for linux-${processor}: add it with another --package`);
      const released = hasMachineCode(ROOT, processor) ? null : await downloadReleased(job, processor);
      const made = released ?? (await make(job, processor, members));
      known.push(made);
      return made;
    },
  };
}

/**
 * Returns null without a home, and for a program that runs from its sources, since no build id tells whether
 * they have changed.
 */
function cacheFile({ context }: Job, processor: Processor): string | null {
  const { XDG_CACHE_HOME, HOME } = context.io.env;
  const folder = XDG_CACHE_HOME || (HOME && join(HOME, '.cache'));
  return folder && OWN_VERSION.build ? join(folder, 'shoal', `linux-${processor}.tgz`) : null;
}

/**
 * Keeps the last package that this user has built for each processor, so that the next command need not build
 * it again. Returns null if the package is missing, damaged, another user's or of another build.
 */
export async function cachedPackage(job: Job, processor: Processor): Promise<Package | null> {
  const file = cacheFile(job, processor);
  try {
    if (!file || statSync(file).uid !== process.getuid?.()) return null;
    // Another command may replace the cached file while this one sends it.
    const copy = join(job.work, `cached-${processor}.tgz`);
    copyFileSync(file, copy);
    const found = await readPackage(copy);
    return versionText(found) === versionText(OWN_VERSION) ? found : null;
  } catch {
    return null;
  }
}

export function cachePackage(job: Job, made: Package): void {
  const file = cacheFile(job, made.processor);
  if (!file) return;
  try {
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    copyFileSync(made.file, file);
  } catch {
    // A home that is full or read-only only costs another build.
  }
}
