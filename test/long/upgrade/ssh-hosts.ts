// Gives new hosts a real sshd and a real sudo, and makes a user's laptop from which to reach them.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findSshd } from '../../cli/sshd-program.ts';
import { type Bed, type Host, ok } from '../../hosts/bed.ts';
import { must, PLAIN_ENV } from '../../hosts/run.ts';
import { furnish } from './fresh-host.ts';

export const PASSWORD = "it's only a $test";

const sshd = await findSshd();
export const withoutSshd = 'why' in sshd ? sshd.why : undefined;

export interface Laptop {
  dir: string;
  /** variables for commands: a home of their own, and an ssh that knows the hosts */
  env: Record<string, string>;
  /** all command lines that ssh was given */
  sshLines(): string;
}

/** Gives the host its own /etc, for its users. */
const OWN_ETC = `set -e
mkdir -p $1/etc/upper $1/etc/work
mount -t overlay -o lowerdir=/etc,upperdir=$1/etc/upper,workdir=$1/etc/work overlay /etc`;

/** Debian's sudo is only unpacked. `ubuntu` needs no password for it, and `admin` needs one. */
const SERVER = `laptop=$2; sshd=$3; password=$4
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
  useradd --home-dir /run/users/$user --create-home --no-user-group --shell /bin/bash --password '*' $user
done
id sshd >/dev/null 2>&1 || useradd --system sshd
echo "admin:$password" | chpasswd
install -m 644 $laptop/user.pub /run/authorized_keys
LD_LIBRARY_PATH=$(echo \${sshd%/*/*}/lib/*-linux-gnu) $sshd -f /dev/null -h $laptop/host -E /run/sshd.log \\
  -o AuthorizedKeysFile=/run/authorized_keys -o PasswordAuthentication=no -o KbdInteractiveAuthentication=no`;

export async function makeLaptop(dir: string): Promise<Laptop> {
  mkdirSync(join(dir, 'bin'), { recursive: true });
  for (const key of ['host', 'user'])
    await must(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', join(dir, key)]);
  await must(['env', '-C', dir, 'sh', '-c', 'apt-get download sudo && dpkg-deb --extract sudo_*.deb sudo']);
  writeFileSync(join(dir, 'known'), `* ${readFileSync(join(dir, 'host.pub'), 'utf8')}`);
  const client = [`IdentityFile ${dir}/user`, `UserKnownHostsFile ${dir}/known`, 'IdentityAgent none'];
  writeFileSync(join(dir, 'ssh_config'), `${client.join('\n')}\n`);
  const ssh = `#!/bin/sh\nprintf '%s\\n' "$*" >>${dir}/lines\nexec /usr/bin/ssh -F ${dir}/ssh_config "$@"\n`;
  writeFileSync(join(dir, 'bin/ssh'), ssh, { mode: 0o755 });
  return {
    dir,
    env: { HOME: dir, PATH: `${dir}/bin:${PLAIN_ENV.PATH}` },
    sshLines: () => readFileSync(join(dir, 'lines'), 'utf8'),
  };
}

/** Makes a host a new server with folders of its own, two users and an sshd. */
export async function makeServer(bed: Bed, host: Host, laptop: Laptop): Promise<void> {
  if ('why' in sshd) throw new Error(sshd.why);
  const args = [host.dir, laptop.dir, sshd.commandIn(host.dir).at(-1) ?? '', PASSWORD];
  const script = [OWN_ETC, furnish(host), SERVER].join('\n');
  ok(await bed.exec(host.index, ['sh', '-c', script, 'sh', ...args], { env: { ...PLAIN_ENV } }));
}
