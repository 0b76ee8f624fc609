// Debian's ufw for single hosts of a bed. Nothing of it is installed on the machine, whose own firewall stays
// as it is.
import { existsSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type Bed, ok } from './bed.ts';
import { must } from './run.ts';
import { BEDS_DIR } from './state.ts';

const CACHE = join(BEDS_DIR, '.ufw');

const UNPACK = `cd "$0"; apt-get download ufw; dpkg-deb --extract ufw_*.deb root
[ ! -d root/lib ] || cp -r root/lib root/usr
cp root/usr/share/ufw/iptables/*.rules root/usr/share/ufw/ufw.conf root/etc/ufw
sed -i 's/^IPV6=.*/IPV6=no/; s/^IPT_SYSCTL=.*/IPT_SYSCTL=/' root/etc/default/ufw
sed -i 's/^LOGLEVEL=.*/LOGLEVEL=off/' root/etc/ufw/ufw.conf`;

const MOUNT = `cp -r "$0/etc/ufw" /run/ufw-settings
for dir in usr etc; do mount -t overlay -o "lowerdir=$0/$dir:/$dir" overlay /$dir; done
mount --bind /run/ufw-settings /etc/ufw`;

/**
 * Gives a host the command `ufw` and its own /etc/ufw, until it loses power. ufw needs the machine's python3.
 */
export async function installUfw(bed: Bed, index: number): Promise<void> {
  if (!existsSync(CACHE)) {
    const work = mkdtempSync(`${CACHE}-`);
    try {
      await must(['sh', '-ec', UNPACK, work]);
      if (!existsSync(CACHE)) renameSync(join(work, 'root'), CACHE);
    } finally {
      rmSync(work, { recursive: true, force: true });
    }
  }
  ok(await bed.exec(index, ['sh', '-ec', MOUNT, CACHE]));
}
