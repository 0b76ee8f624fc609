/** Installs or unpacks the Debian packages of the programs in `programs.ts`. */
import { existsSync, globSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { messageOf, must, run } from './hosts/run.ts';
import { BEDS_DIR } from './hosts/state.ts';
import { INSTALLED, type Installed, type Program, UNPACKED, type Unpacked } from './programs.ts';

type Say = (line: string) => void;

const PATHS = ['/usr/local/sbin', '/usr/local/bin', '/usr/sbin', '/usr/bin', '/sbin', '/bin'];
/** Test files run side by side, and apt-get fails while another one works. */
const APT = ['flock', '/run/shoal-test-apt.lock', 'apt-get', '-o', 'Acquire::http::Timeout=20'];
const APT_OPTIONS = { env: { DEBIAN_FRONTEND: 'noninteractive' }, timeoutMs: 600_000 };
/** Without `--no-remove`, apt-get would replace a package that conflicts with ours, such as docker-ce-cli. */
const INSTALL = ['install', '--yes', '--no-remove', '--no-install-recommends'];
const EXTRACT = 'for package in "$0"/*.deb; do dpkg-deb --extract "$package" "$0/root" || exit; done';

const pathOf = (program: string, root = '/'): string | undefined =>
  PATHS.map((folder) => join(root, folder, program)).find((path) => existsSync(path));

export function missingPackages(programs: readonly Installed[]): string[] {
  const absent = programs.filter((program) => pathOf(program) === undefined);
  return [...new Set(absent.flatMap((program) => INSTALLED[program].split(' ')))];
}

async function aptInstall(args: readonly string[]): Promise<void> {
  if (process.getuid?.() !== 0) throw new Error('that needs root');
  if (pathOf('apt-get') === undefined) throw new Error("only Debian's apt-get is known here");
  // Yesterday's package list may name files that are gone. If it cannot be updated, it may still do.
  await run([...APT, 'update'], APT_OPTIONS);
  await must([...APT, ...INSTALL, ...args], APT_OPTIONS);
}

/** Installs the programs that are missing. Returns the reason if that fails. */
export async function install(say: Say, programs: readonly Installed[]): Promise<string | undefined> {
  const packages = missingPackages(programs);
  if (packages.length === 0) return undefined;
  if (process.getuid?.() === 0) say(`installing ${packages.join(' ')} with apt-get`);
  try {
    await aptInstall(['-o', 'APT::Keep-Downloaded-Packages=false', ...packages]);
    return undefined;
  } catch (error) {
    return `${packages.join(' ')} cannot be installed: ${messageOf(error)}`;
  }
}

/**
 * Returns a folder with the files of a program's package, and of the dependencies that this machine lacks.
 */
export async function unpack(program: Unpacked): Promise<string> {
  const name = UNPACKED[program];
  const root = join(BEDS_DIR, `.${name}`);
  if (existsSync(root)) return root;
  if (process.getuid?.() !== 0) throw new Error('that needs root');
  mkdirSync(BEDS_DIR, { recursive: true });
  const work = mkdtempSync(`${root}-`);
  try {
    await aptInstall(['--download-only', '--reinstall', '-o', `Dir::Cache::Archives=${work}`, name]);
    await must(['sh', '-c', EXTRACT, work]);
    renameSync(join(work, 'root'), root);
  } catch (error) {
    // Another test file may have been faster.
    if (!existsSync(root)) throw error;
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
  return root;
}

/** A program with the variables that it needs, or the reason why there is none. */
export type Found = { path: string; env: NodeJS.ProcessEnv } | { why: string };

/** Finds a program on this machine, or else unpacks it. */
export async function findProgram(program: Unpacked): Promise<Found> {
  const installed = pathOf(program);
  if (installed !== undefined) return { path: installed, env: process.env };
  try {
    const root = await unpack(program);
    const path = pathOf(program, root);
    if (path === undefined) return { why: `the package ${UNPACKED[program]} has no ${program}` };
    const libraries = globSync(join(root, '{usr/lib,lib}/*-linux-gnu'));
    return { path, env: { ...process.env, LD_LIBRARY_PATH: libraries.join(':') } };
  } catch (error) {
    return { why: `${UNPACKED[program]} cannot be fetched: ${messageOf(error)}` };
  }
}

/** Gets all these programs, and returns a reason for each failure. */
export async function provide(say: Say, programs: readonly Program[]): Promise<string[]> {
  const toInstall = programs.filter((program): program is Installed => program in INSTALLED);
  const toUnpack = programs.filter((program): program is Unpacked => program in UNPACKED);
  const reasons = [await install(say, toInstall)];
  for (const program of toUnpack) {
    const found = await findProgram(program);
    if ('why' in found) reasons.push(found.why);
  }
  return [...new Set(reasons)].filter((reason) => reason !== undefined);
}
