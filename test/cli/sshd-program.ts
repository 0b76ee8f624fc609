/** Finds an sshd for tests. Debian's package is only unpacked, since installing it would open port 22 of this machine. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { messageOf, must } from '../hosts/run.ts';
import { BEDS_DIR } from '../hosts/state.ts';

const INSTALLED = '/usr/sbin/sshd';
const CACHE = join(BEDS_DIR, '.sshd');
const UNPACK =
  'cd "$0" && apt-get -o Acquire::http::Timeout=10 -o Acquire::Retries=1 download openssh-server libwrap0 && for package in *.deb; do dpkg-deb --extract "$package" root || exit; done';
const DOWNLOAD_MS = 120_000;

/** The command that starts sshd, or why there is none. `dir` is a folder for its files. */
export type SshdProgram = { commandIn(dir: string): string[] } | { why: string };

export async function findSshd(): Promise<SshdProgram> {
  if (process.getuid?.() !== 0) return { why: 'needs root' };
  if (!existsSync('/usr/bin/ssh')) return { why: 'needs openssh-client' };
  if (existsSync(INSTALLED)) return { commandIn: () => [INSTALLED] };
  try {
    await unpack();
    // OpenSSH 9.8 and later start this helper by its installed path.
    if (existsSync(join(CACHE, 'usr/lib/openssh/sshd-session'))) return { why: 'needs openssh-server' };
    await must([...unpackedIn(CACHE), '-V']);
    return { commandIn: unpackedIn };
  } catch (error) {
    return { why: `needs openssh-server, which cannot be fetched (try apt-get update): ${messageOf(error)}` };
  }
}

async function unpack(): Promise<void> {
  if (existsSync(CACHE)) return;
  mkdirSync(BEDS_DIR, { recursive: true });
  const work = mkdtempSync(`${CACHE}-`);
  try {
    await must(['sh', '-c', UNPACK, work], { timeoutMs: DOWNLOAD_MS });
    renameSync(join(work, 'root'), CACHE);
  } catch (error) {
    // Another test file may have been faster.
    if (!existsSync(CACHE)) throw error;
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

/** sshd needs a user of its name, and refuses root if that account is locked. So it gets its own files of users, without passwords. */
function unpackedIn(dir: string): string[] {
  const sshd = 'sshd:x:65533:65534::/run/sshd:/usr/sbin/nologin\n';
  writeFileSync(join(dir, 'passwd'), readFileSync('/etc/passwd', 'utf8') + sshd);
  writeFileSync(join(dir, 'shadow'), 'root:*:::::::\n');
  const script =
    'mount --bind "$0/passwd" /etc/passwd && mount --bind "$0/shadow" /etc/shadow && export LD_LIBRARY_PATH="$(echo "$1"/usr/lib/*-linux-gnu)" && shift && exec "$@"';
  return ['unshare', '--mount', 'sh', '-c', script, dir, CACHE, join(CACHE, INSTALLED)];
}
