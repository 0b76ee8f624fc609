// Makes a test host look like a new server, and makes packages for it.
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { REPO } from '../../hosts/agent.ts';
import type { Host } from '../../hosts/bed.ts';
import { must } from '../../hosts/run.ts';

/** Folders that each host gets for itself, since the hosts of a bed share one disk. */
export const OWN = [
  '/opt',
  '/usr/local/bin',
  '/etc/default',
  '/etc/systemd/system',
  '/var/lib/shoal',
  '/var/lib/shoal-users',
  '/var/log',
  '/var/tmp',
];
/** Programs that a host does not need when shoal is installed, so they are hidden. */
const HIDDEN = ['/usr/bin/node', '/usr/bin/npm', '/usr/local/bin/node', '/usr/local/bin/npm'];

export const UNIT = '/etc/systemd/system/shoal.service';

/** Plays systemctl: notes its calls, and starts what the unit says. */
export const FAKE_SYSTEMD = `
mkdir -p /run/systemd/system /run/fake
cat >/usr/local/bin/systemctl <<'END'
#!/bin/sh
echo "$*" >>/run/calls
[ "$*" = 'restart shoal.service' ] || exit 0
set -a; . /etc/default/shoal; set +a
eval "exec setsid nohup $(sed -n 's/^ExecStart=//p' ${UNIT})" >/dev/null 2>&1 </dev/null &
END
chmod +x /usr/local/bin/systemctl`;

/**
 * Returns the `docker run` line that the manual shows for the agent, less what it says to leave out on this
 * machine.
 */
export function dockerRun(): string {
  const text = readFileSync(join(REPO, 'docs/install.md'), 'utf8').replaceAll('\\\n', ' ');
  const line = /^docker run -d --name shoal .*(?= shoal:[\d.]+$)/m.exec(text)?.[0];
  if (line === undefined) throw new Error('the manual shows no docker run line');
  const maySpare = spawnSync('sh', ['-c', 'echo -500 >/proc/self/oom_score_adj']).status === 0;
  return maySpare ? line : line.replace(' --oom-score-adj -500', '');
}

/** Gives a host empty disks of its own, and hides Node and this project from it. */
export const furnish = (host: Host): string => `rm -rf ${host.dir}/fs\n${mountOwn(host)}`;

/** Does the same, and keeps what the disks have. */
export function mountOwn(host: Host): string {
  const own = OWN.map(
    (path) => `mkdir -p ${host.dir}/fs${path} ${path}; mount --bind ${host.dir}/fs${path} ${path}`,
  );
  // The installer makes an account.
  const layers = `lowerdir=/etc,upperdir=${host.dir}/fs/upper,workdir=${host.dir}/fs/work`;
  own.unshift(
    `mkdir -p ${host.dir}/fs/upper ${host.dir}/fs/work; mount -t overlay -o ${layers} overlay /etc`,
  );
  // Give it its own resolv.conf, since the machine's would be changed otherwise.
  const resolver = `cp /etc/resolv.conf ${host.dir}/fs; mount --bind ${host.dir}/fs/resolv.conf /etc/resolv.conf`;
  const hidden = HIDDEN.map((path) => `[ ! -e ${path} ] || mount --bind /bin/false ${path}`);
  // The installer writes a line into root's home.
  const emptied = [REPO, '~root'].map((path) => `mount -t tmpfs tmpfs ${path}`);
  return ['set -e', ...own, resolver, ...hidden, ...emptied].join('\n');
}

/**
 * Makes a light copy of the package that names another build, and links to the libraries in `spare`. The
 * agent of a broken copy prints its help but ends at its start, so the fault shows only when it should run.
 */
export async function variant(pack: string, spare: string, build: string, isBroken = false): Promise<string> {
  const made = join(dirname(pack), `${build}${isBroken ? '-broken' : ''}.tgz`);
  const script = `set -e
    mkdir "$2.d"; tar -xzf "$1" -C "$2.d" --exclude=package/dist/node_modules; cd "$2.d/package"
    ln -s "$3/node_modules" dist/node_modules
    sed -i 's/"build": ".*"/"build": "${build}"/' dist/package.json
    sed -i '1i if (${isBroken} && !process.argv.includes("--help")) process.exit(1);' dist/agent/main.js
    tar -czf "$2" -C .. package; rm -r "$2.d"`;
  await must(['sh', '-c', script, 'sh', pack, made, spare]);
  return made;
}
