/**
 * Finds an sshd for tests. Debian's package is only unpacked, since installing it would open port 22 of this
 * machine.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { messageOf, must } from '../hosts/run.ts';
import { unpack } from '../packages.ts';

const INSTALLED = '/usr/sbin/sshd';

/** The command that starts sshd, or why there is none. `dir` is a folder for its files. */
export type SshdProgram = { commandIn(dir: string): string[] } | { why: string };

export async function findSshd(): Promise<SshdProgram> {
  if (process.getuid?.() !== 0) return { why: 'needs root' };
  if (!existsSync('/usr/bin/ssh')) return { why: 'needs openssh-client' };
  if (existsSync(INSTALLED)) return { commandIn: () => [INSTALLED] };
  try {
    const root = await unpack('sshd');
    // OpenSSH 9.8 and later start this helper by its installed path.
    if (existsSync(join(root, 'usr/lib/openssh/sshd-session'))) return { why: 'needs openssh-server' };
    await must([...unpackedIn(root, root), '-V']);
    return { commandIn: (dir) => unpackedIn(dir, root) };
  } catch (error) {
    return { why: `needs openssh-server, which cannot be fetched: ${messageOf(error)}` };
  }
}

/**
 * sshd needs a user of its name, and refuses root if that account is locked. So it gets its own files of
 * users, without passwords.
 */
function unpackedIn(dir: string, root: string): string[] {
  const sshd = 'sshd:x:65533:65534::/run/sshd:/usr/sbin/nologin\n';
  writeFileSync(join(dir, 'passwd'), readFileSync('/etc/passwd', 'utf8') + sshd);
  writeFileSync(join(dir, 'shadow'), 'root:*:::::::\n');
  const script =
    'mount --bind "$0/passwd" /etc/passwd && mount --bind "$0/shadow" /etc/shadow && export LD_LIBRARY_PATH="$(echo "$1"/usr/lib/*-linux-gnu)" && shift && exec "$@"';
  return ['unshare', '--mount', 'sh', '-c', script, dir, root, join(root, INSTALLED)];
}
