// Gives new hosts a real sshd and a real sudo, and makes a user's laptop from which to reach them.
import { quote } from '../../../cli/setup/provision/shell.ts';
import { findSshd } from '../../cli/sshd-program.ts';
import { type Bed, type Host, ok } from '../../hosts/bed.ts';
import { createLaptop, type Laptop } from '../../hosts/laptop.ts';
import { must, PLAIN_ENV } from '../../hosts/run.ts';
import { mountOwn } from './fresh-host.ts';

export const PASSWORD = "it's only a $test";

const sshd = await findSshd();
export const withoutSshd = 'why' in sshd ? sshd.why : undefined;

/** Debian's sudo is only unpacked. `ubuntu` needs no password for it, and `admin` needs one. */
const SERVER = `laptop=$1; sshd=$2; password=$3
mount -t overlay -o lowerdir=$laptop/sudo/usr/libexec:/usr/libexec overlay /usr/libexec
install -m 4755 $laptop/sudo/usr/bin/sudo /usr/local/bin
cp -r $laptop/sudo/etc/pam.d /etc
cat >/etc/sudoers <<END
Defaults env_reset, !fqdn, secure_path=/usr/sbin:/usr/bin:/usr/local/bin, logfile=/run/sudo.log
ubuntu ALL=(ALL) NOPASSWD: ALL
admin ALL=(ALL) ALL
END
chmod 440 /etc/sudoers
mkdir /run/users /run/sshd
for user in ubuntu admin; do
  id $user >/dev/null 2>&1 && install -d -o $user /run/users/$user ||
    useradd --home-dir /run/users/$user --create-home --no-user-group --shell /bin/bash --password '*' $user
done
id sshd >/dev/null 2>&1 || useradd --system sshd
echo "admin:$password" | chpasswd
for user in root ubuntu admin; do install -D -m 644 $laptop/user.pub /run/keys/$user; done
LD_LIBRARY_PATH=$(echo \${sshd%/*/*}/lib/*-linux-gnu) $sshd -f /dev/null -h $laptop/host -E /run/sshd.log \\
  -o 'AuthorizedKeysFile=/run/keys/%u .ssh/authorized_keys' -o PasswordAuthentication=no -o KbdInteractiveAuthentication=no`;

/** Makes a laptop that also holds the sudo of its servers. */
export async function makeLaptop(dir: string): Promise<Laptop> {
  const laptop = await createLaptop(dir);
  await must(['env', '-C', dir, 'sh', '-c', 'apt-get download sudo && dpkg-deb --extract sudo_*.deb sudo']);
  return laptop;
}

/**
 * Returns the script that gives a host folders of its own, two users and an sshd. It may run again after a
 * loss of power.
 */
export function serverScript(host: Host, laptop: Laptop): string {
  if ('why' in sshd) throw new Error(sshd.why);
  const args = [laptop.dir, sshd.commandIn(host.dir).at(-1) ?? '', PASSWORD];
  return [`set -- ${args.map(quote).join(' ')}`, mountOwn(host), SERVER].join('\n');
}

/** Makes a host a new server. */
export async function makeServer(bed: Bed, host: Host, laptop: Laptop): Promise<void> {
  ok(await bed.exec(host.index, ['sh', '-c', serverScript(host, laptop)], { env: { ...PLAIN_ENV } }));
}
