// A laptop with a bare Debian: the disk of a new virtual machine, read-only and on this machine's kernel and
// network.
import { cpSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Laptop } from '../laptop.ts';
import { must, type Result, run } from '../run.ts';
import { systemOf } from './disk.ts';
import { SLOW_MS, USER } from './machines.ts';

const OWNER = '1000:1000';
const ENTER = `disk=$1 root=$2/root home=$2/home ca=$3 script=$4
mount -o loop,ro "$disk" "$root"
inside=$(grep ^${USER}: "$root/etc/passwd" | cut -d : -f 6)
mount --bind "$home" "$root$inside"
mount --bind "$ca" "$root/etc/ssl/certs/ca-certificates.crt"
mount --rbind /dev "$root/dev"
mount --rbind /proc "$root/proc"
mount -t tmpfs tmpfs "$root/tmp"
exec chroot --userspec=${OWNER} "$root" env -i -C "$inside" HOME="$inside" PATH=/usr/local/bin:/usr/bin:/bin bash -ec "$script"`;

export interface BareLaptop {
  home: string;
  /** Runs lines in a new shell of its user, who is not root. */
  type(lines: string): Promise<Result>;
}

/** It has the SSH keys of `laptop`, and trusts only the CA of `caFile`. Call `setUpMachines` first. */
export async function createBareLaptop(laptop: Laptop, caFile: string): Promise<BareLaptop> {
  const dir = join(laptop.dir, 'bare');
  const home = join(dir, 'home');
  mkdirSync(join(dir, 'root'), { recursive: true });
  cpSync(join(laptop.dir, 'user'), join(home, '.ssh/id_ed25519'));
  cpSync(join(laptop.dir, 'known'), join(home, '.ssh/known_hosts'));
  await must(['chown', '-R', OWNER, home]);
  const enter = ['unshare', '--mount', 'sh', '-ec', ENTER, 'sh', join(systemOf([]), 'disk'), dir, caFile];
  return { home, type: (lines) => run([...enter, lines], { timeoutMs: SLOW_MS }) };
}
