// The Docker of test hosts, which is much newer than the machine's own. Nothing of it is installed on the
// machine.
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { must } from './run.ts';
import { BEDS_DIR } from './state.ts';

const CACHE = join(BEDS_DIR, '.newer-docker');
/** On hosts with a newer Docker, the files of this folder replace those of their /usr. */
export const NEWER_USR = join(CACHE, 'usr');

const PACKAGES = ['docker.io', 'docker-cli'];
const KEYRING = '/usr/share/keyrings/debian-archive-keyring.gpg';
const DOWNLOAD_MS = 180_000;

/**
 * Fetches the newest Docker of Debian with all that it needs, even the C library. It is kept until the folder
 * is deleted. Throws one line if that fails.
 */
export async function fetchNewerDocker(): Promise<void> {
  if (existsSync(NEWER_USR)) return;
  mkdirSync(BEDS_DIR, { recursive: true });
  const work = mkdtempSync(`${CACHE}-`);
  try {
    await unpackPackages(work, ['install', '--download-only', '--no-install-recommends', ...PACKAGES]);
    renameSync(join(work, 'root'), CACHE);
  } catch (error) {
    // Another run may have been faster.
    if (!existsSync(NEWER_USR)) throw error;
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

/**
 * Lets apt fetch packages of Debian's unstable release with these words, and unpacks them into `work`/root.
 */
export async function unpackPackages(work: string, words: string[]): Promise<void> {
  const archive = await debianArchive();
  for (const dir of ['state/lists/partial', 'archives/partial'])
    mkdirSync(join(work, dir), { recursive: true });
  writeFileSync(join(work, 'sources.list'), `deb [signed-by=${KEYRING}] ${archive} sid main\n`);
  writeFileSync(join(work, 'apt.conf'), configIn(work));
  // With no package installed there, apt lists everything that the engine needs.
  writeFileSync(join(work, 'status'), '');
  const apt = ['apt-get', '--config-file', join(work, 'apt.conf'), '--yes'];
  await must([...apt, 'update'], { timeoutMs: DOWNLOAD_MS });
  await must(['env', '-C', join(work, 'archives'), ...apt, ...words], { timeoutMs: DOWNLOAD_MS });
  const unpack =
    'for package in "$0"/archives/*.deb; do dpkg-deb --extract "$package" "$0/root" || exit; done';
  await must(['sh', '-c', unpack, work], { timeoutMs: DOWNLOAD_MS });
}

/** Returns the mirror that this machine uses. */
export async function debianArchive(): Promise<string> {
  const format = ['--format', '$(REPO_URI)'];
  const listed = await must(['apt-get', 'indextargets', ...format, 'Created-By: Packages', 'Label: Debian']);
  const [archive = ''] = listed.split('\n');
  if (archive === '') throw new Error('apt-get knows no archive of Debian: run apt-get update');
  return archive;
}

/** Makes apt's configuration: it reads and writes only in this folder, and uses the machine's proxies. */
const configIn = (work: string): string => `
#clear APT::Update;
#clear DPkg;
Dir::Etc::SourceList "${work}/sources.list";
Dir::Etc::SourceParts "/dev/null";
Dir::Etc::Preferences "/dev/null";
Dir::Etc::PreferencesParts "/dev/null";
Dir::State "${work}/state";
Dir::State::status "${work}/status";
Dir::Cache "${work}";
APT::Sandbox::User "root";
APT::Update::Error-Mode "any";
Acquire::Languages "none";
Acquire::Retries "1";
Acquire::http::Timeout "10";
`;
