// The disks of virtual machines: one that is made once for each list of packages, and a copy of it for each
// machine.
import { createHash } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import type { Laptop } from '../laptop.ts';
import { debianArchive } from '../newer-docker.ts';
import { must } from '../run.ts';
import { BEDS_DIR, type Host } from '../state.ts';

const SCRIPT = join(import.meta.dirname, 'build.sh');
const BUILD_MS = 1_800_000;

/**
 * Returns the folder with `kernel`, `initrd` and `disk`. A changed script or list gives another one, so they
 * are made again.
 */
export function systemOf(packages: readonly string[]): string {
  const recipe = createHash('sha256').update(readFileSync(SCRIPT)).update(packages.join()).digest('hex');
  return join(BEDS_DIR, '.vm', recipe.slice(0, 16));
}

export const diskOf = (host: Host): string => join(host.dir, 'disk.raw');

/** An empty disk, which the machine sees as /dev/vdb. */
export const spareDiskOf = (host: Host): string => join(host.dir, 'spare.raw');

/** Makes the system unless it is kept, and announces that in one line. */
export async function buildSystem(say: (line: string) => void, packages: readonly string[]): Promise<void> {
  const system = systemOf(packages);
  if (existsSync(system)) return;
  say(`making a disk with Debian 13 in ${system}, once (800 MB, some minutes)`);
  mkdirSync(join(system, '..'), { recursive: true });
  const work = mkdtempSync(`${system}-`);
  // On other systems than Debian, mmdebstrap chooses the mirror.
  const mirror = await debianArchive().catch(() => []);
  try {
    // Its mounts end with its namespace, even if it is killed.
    await must(['unshare', '--mount', 'sh', SCRIPT, work, packages.join(), mirror].flat(), {
      timeoutMs: BUILD_MS,
    });
    // Another run may have been faster.
    if (!existsSync(system)) renameSync(work, system);
  } finally {
    await must(['rm', '-rf', '--one-file-system', work]);
  }
}

/**
 * Gives a machine its kernel and its disk, with what a provider writes there: name, address, name server and
 * keys.
 */
export async function makeDisk(
  host: Host,
  gateway: string,
  laptop: Laptop,
  packages: readonly string[],
): Promise<void> {
  const files = {
    hostname: `${host.name}\n`,
    hosts: `127.0.0.1 localhost\n127.0.1.1 ${host.name}\n`,
    'resolv.conf': `nameserver ${gateway}\n`,
    'systemd/network/cable.network': `[Match]\nName=en*\n[Network]\nAddress=${host.address}/24\nGateway=${gateway}\n`,
    'ssh/authorized_keys': readFileSync(join(laptop.dir, 'user.pub'), 'utf8'),
    'ssh/host_key': readFileSync(join(laptop.dir, 'host'), 'utf8'),
  };
  mkdirSync(host.dir, { recursive: true });
  const system = systemOf(packages);
  for (const name of ['kernel', 'initrd']) symlinkSync(join(system, name), join(host.dir, name));
  await must(['cp', '--sparse=always', join(system, 'disk'), diskOf(host)]);
  await must(['truncate', '--size=3G', spareDiskOf(host)]);
  const commands = Object.entries(files).map(([path, text], at) => {
    const source = join(host.dir, `etc-${at}`);
    writeFileSync(source, text, { mode: path === 'ssh/host_key' ? 0o600 : 0o644 });
    return `write ${source} /etc/${path}\n`;
  });
  await must(['debugfs', '-w', '-f', '-', diskOf(host)], { input: commands.join('') });
}

/**
 * Writes new files and their folders to the disk of a machine that is off. `files` has the text of each
 * absolute path.
 */
export async function addFiles(host: Host, files: Readonly<Record<string, string>>): Promise<void> {
  const debugfs = (command: string) => must(['debugfs', '-w', '-R', command, diskOf(host)]);
  const source = join(host.dir, 'added');
  for (const [path, text] of Object.entries(files)) {
    let folder = '';
    for (const part of path.split('/').slice(1, -1)) {
      folder += `/${part}`;
      if (!(await debugfs(`stat ${folder}`))) await debugfs(`mkdir ${folder}`);
    }
    writeFileSync(source, text);
    await debugfs(`write ${source} ${path}`);
    // debugfs exits with 0 after a failure too.
    if ((await debugfs(`cat ${path}`)) !== text.trim())
      throw new Error(`cannot write ${path} to the disk of ${host.name}`);
  }
}
