/** Writes the user data with which cloud-init turns a bare server into a host. */
import { stringify } from 'yaml';
import type { Processor } from '../../install/archive.ts';
import { DOCKER_REPOSITORY, dockerPackage, installCommand, ipPackage } from './needs.ts';
import { quote } from './shell.ts';

export interface Download {
  processor: Processor;
  url: string;
  sha256: string;
}

export interface Setup {
  downloads: readonly Download[];
  seeds: readonly string[];
  encrypts: boolean;
}

type File = Record<'path' | 'permissions' | 'content', string>;

const FOLDER = '/etc/shoal';
const INVITE_FILE = `${FOLDER}/invite`;
const SCRIPT_FILE = `${FOLDER}/setup.sh`;
const UNIT = 'shoal-setup.service';
const UNIT_PATH = `/etc/systemd/system/${UNIT}`;
const MACHINES: Readonly<Record<Processor, string>> = { x64: 'x86_64', arm64: 'aarch64' };

/** The server's system is unknown until it boots. It takes the first row whose condition holds there. */
const SYSTEMS = [
  { condition: 'has apt-get', manager: 'apt-get', ids: ['debian'] },
  { condition: '[ "$ID" = fedora ]', manager: 'dnf', ids: ['fedora'] },
  { condition: '[ "$ID" = amzn ]', manager: 'dnf', ids: ['amzn'] },
  { condition: 'has dnf', manager: 'dnf', ids: ['rhel', 'fedora'] },
  { condition: 'has zypper', manager: 'zypper', ids: ['suse'] },
  { condition: 'has pacman', manager: 'pacman', ids: ['arch'] },
];

function branchOf({ condition, manager, ids }: (typeof SYSTEMS)[number]): string {
  const docker = dockerPackage(manager, ids);
  const lines = [
    `${condition}; then`,
    `need dockerd ${quote(docker)}`,
    `need ip ${ipPackage(manager)}`,
    `install=${quote(installCommand(manager))}`,
    `install_only=${quote(installCommand(manager, { withRecommended: false }))}`,
  ];
  if (docker === 'docker-ce')
    lines.push(
      `has dockerd || retry 'add the repository of Docker' ${quote(DOCKER_REPOSITORY)}`,
      'modprobe -nq xt_addrtype || missing="$missing kernel-modules-extra-$(uname -r)"',
    );
  return lines.join('\n  ');
}

const caseOf = ({ processor, url, sha256 }: Download): string =>
  `  ${MACHINES[processor]}) url=${quote(url)} sha256=${sha256} ;;`;

const WIREGUARD = `has wg || retry 'install WireGuard' "$install_only wireguard-tools"
[ -d /sys/module/wireguard ] || modprobe -nq wireguard || has wireguard-go || retry 'install WireGuard' "$install_only wireguard-go"
`;

function scriptOf({ downloads, seeds, encrypts }: Setup): string {
  const flags = seeds.map((seed) => ` --seed ${quote(seed)}`).join('');
  return `#!/bin/sh
set -eu
fail() { echo "shoal: $*" >&2; exit 1; }
has() { command -v "$1" >/dev/null; }
need() { has "$1" || missing="$missing $2"; }
# Just after a boot, the network may not work yet, or another package manager may hold its lock.
retry() {
  for _ in $(seq 60); do
    if eval "$2"; then return; fi
    sleep 10
  done
  fail "cannot $1: fix the error above, and run $0 again"
}

case $(uname -m) in
${downloads.map(caseOf).join('\n')}
  *) fail "this user data has no package for $(uname -m): create it again with another --package" ;;
esac

# A reboot by the provider may have interrupted an installation, and apt-get would then refuse to run.
if has dpkg; then DEBIAN_FRONTEND=noninteractive dpkg --configure -a || true; fi

. /etc/os-release
missing=
need curl curl
need tar tar
need gzip gzip
need nft nftables
need iptables iptables
if readlink /sys/class/net/*/device/driver | grep -q '/vmxnet3$'; then need ethtool ethtool; fi
if ${SYSTEMS.map(branchOf).join('\nelif ')}
else
  need dockerd docker
  need ip iproute2
  install='fail this system has no known package manager: use an image that has'
  install_only=$install
fi
[ -z "$missing" ] || retry 'install packages' "$install$missing"
${encrypts ? WIREGUARD : ''}if [ -d /run/systemd/system ]; then systemctl enable --now docker; else service docker start; fi

folder=$(mktemp -d /var/tmp/shoal.XXXXXX)
trap 'rm -rf "$folder"' EXIT
package=$folder/shoal.tgz
retry "download \${url%%[?]*}" 'curl -fsSL --globoff --connect-timeout 15 --speed-time 30 "$url" >"$package"'
sha256sum "$package" | grep -q "^$sha256 " || fail "\${url%%[?]*} does not match its checksum: create the user data again"
tar -xzOf "$package" package/cli/install/install.sh >"$folder/install.sh"
sh "$folder/install.sh" "$package" --start --invite-file ${INVITE_FILE}${flags && ` --${flags}`}
`;
}

/** The invite has a file of its own, so that it appears in no command line and no log. */
const setupFiles = (setup: Setup, invite: string): File[] => [
  { path: INVITE_FILE, permissions: '0600', content: `${invite}\n` },
  { path: SCRIPT_FILE, permissions: '0700', content: scriptOf(setup) },
];

/** cloud-init merges no lists, so these two replace those in the provider's vendor data. */
export function yamlUserData(setup: Setup, invite: string): string {
  const config = { write_files: setupFiles(setup, invite), runcmd: [SCRIPT_FILE] };
  return `#cloud-config\n${stringify(config, { version: '1.1', lineWidth: 0 }).trimEnd()}`;
}

/**
 * The unit is enabled, so that it outlasts a reboot by the provider. It removes itself even after a failure,
 * since at a later boot it could replace a newer shoal.
 */
const UNIT_FILE: File = {
  path: UNIT_PATH,
  permissions: '0644',
  content: `[Unit]
Description=Set up shoal after cloud-init
After=multi-user.target cloud-final.service

[Service]
Type=oneshot
ExecStart=/bin/sh -c 'sh ${SCRIPT_FILE}; code=$$?; systemctl --quiet disable ${UNIT}; rm ${UNIT_PATH}; exit $$code'

[Install]
WantedBy=multi-user.target
`,
};

const writeCommand = ({ path, permissions, content }: File): string =>
  `(umask 077 && cat >${path}) <<'END_OF_FILE'\n${content}END_OF_FILE\nchmod ${permissions} ${path}`;

/**
 * cloud-init runs this script before the provider's `runcmd`, so the setup waits until cloud-init has ended.
 */
export const scriptUserData = (setup: Setup, invite: string): string => `#!/bin/sh
set -eu
mkdir -p ${FOLDER}
${setupFiles(setup, invite).map(writeCommand).join('\n')}

if [ ! -d /run/systemd/system ]; then
  (cloud-init status --wait >/dev/null || true; sh ${SCRIPT_FILE}) &
  exit
fi
${writeCommand(UNIT_FILE)}
systemctl --quiet --no-block enable --now ${UNIT}`;
