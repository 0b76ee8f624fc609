/** Reads what a host is and has, and runs `shoal` there. Reading changes nothing. */
import type { PingInfo } from '../../../protocol/base/contract/api.ts';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { badRequest } from '../../base/failure.ts';
import { oneLine } from '../../base/output/output.ts';
import type { Processor } from '../../install/archive.ts';
import { reasonOf, type ScriptResult, type Shell } from './shell.ts';

export interface Facts {
  /** `uname -sm` */
  machine: string;
  processor: Processor | undefined;
  hostname: string;
  /** `ID` and `ID_LIKE` of /etc/os-release */
  systems: string[];
  /** `VERSION_ID` of that file, up to its first dot */
  systemVersion: number;
  /** `uname -r` */
  kernel: string;
  /** the kernel has the matches of iptables that Docker and shoal use */
  hasMatches: boolean;
  /** the chain DOCKER-USER of iptables exists */
  hasDockerChains: boolean;
  /** empty with another C library */
  glibc: string;
  /** the host has the library libatomic, which a package of 0.8 needs */
  hasLibatomic: boolean;
  /** those of `PROGRAMS` that the host has */
  programs: string[];
  /** version of the Docker engine; empty if none answers */
  docker: string;
  dockerRoot: string;
  hasSystemd: boolean;
  /** the kernel has WireGuard, built in or as a module */
  hasKernelWireGuard: boolean;
  /** a network card is VMware's, for which the agent needs ethtool */
  hasVmxnet3: boolean;
  /** `ufw` or `firewalld` if one is on, else `iptables` if its rules refuse all that they do not name */
  firewall: string;
  addresses: string[];
  /** the program that listens on the agent's default port; empty if that is free */
  listener: string;
  freeMegabytes: number;
  /** the installer has put shoal there */
  isInstalled: boolean;
  /** flags in /etc/default/shoal */
  flags: string[];
  /** flags that are set there by variables, such as `--advertise` for SHOAL_ADVERTISE */
  variables: string[];
  /** process ids of the installed agent */
  pids: string;
  /** null: no agent answers */
  agent: PingInfo | null;
}

const PROGRAMS =
  'tar gzip ip nft iptables ethtool wg wireguard-go mkfs.xfs rsync dockerd docker apt-get dnf yum zypper pacman';
const PROCESSORS: Readonly<Record<string, Processor>> = { 'Linux x86_64': 'x64', 'Linux aarch64': 'arm64' };

/** Loads the agent's settings. The socket is always named, so that no context of root's applies. */
const SETTINGS = `if [ -f /etc/default/shoal ]; then . /etc/default/shoal; fi
socket=$(printf '%s\\n' " $SHOAL_FLAGS" | sed -n 's/.* --socket[ =]\\([^ ]*\\).*/\\1/p')
export SHOAL_SOCKET="\${socket:-\${SHOAL_SOCKET:-/run/shoal/shoal.sock}}"`;

/** `shoal version` waits only a second, so an agent that runs is asked again. */
const SCRIPT = `${SETTINGS}
echo "machine=$(uname -sm)"
echo "hostname=$(uname -n)"
echo "systems=$(. /etc/os-release && echo $ID $ID_LIKE)"
echo "release=$(. /etc/os-release && echo $VERSION_ID)"
echo "kernel=$(uname -r)"
if grep -qs addrtype /proc/net/ip_tables_matches || modprobe -nq xt_addrtype; then echo matches=yes; fi
if iptables -w -S DOCKER-USER >/dev/null; then echo chains=yes; fi
echo "glibc=$(getconf GNU_LIBC_VERSION)"
ldconfig -p | grep -qF libatomic.so.1 && echo libatomic=yes
echo programs=$(for name in ${PROGRAMS}; do command -v $name >/dev/null && echo $name; done)
echo docker=$(timeout 30 docker -H unix:///var/run/docker.sock info --format '{{.ServerVersion}} {{.DockerRootDir}}' | grep '^[0-9]')
[ ! -d /run/systemd/system ] || echo systemd=yes
if [ -d /sys/module/wireguard ] || modprobe -nq wireguard; then echo wireguard=yes; fi
if readlink /sys/class/net/*/device/driver | grep -q '/vmxnet3$'; then echo vmxnet3=yes; fi
if iptables -w -S INPUT | grep -qE '^(-P INPUT DROP|-A INPUT -j (DROP|REJECT))'; then echo firewall=iptables; fi
if LC_ALL=C ufw status | grep -q '^Status: active'; then echo firewall=ufw; fi
if firewall-cmd --state >/dev/null; then echo firewall=firewalld; fi
echo addresses=$(ip -o -4 address | awk '{ sub("/.*", "", $4); print $4 }')
echo listener=$(ss -Hltnp 'sport = :7946' | cut -d '"' -f 2 | head -n 1)
echo free=$(df -Pk /opt /var/tmp | awk 'NR > 1 { print $4 }')
[ ! -e /opt/shoal/current ] || echo installed=yes
echo "flags=$SHOAL_FLAGS"
echo variables=$(sed -n 's/^SHOAL_\\([A-Z_]*\\)=..*/--\\1/p' /etc/default/shoal | tr A-Z_ a-z-)
pids=$(grep -ls '/opt/shoal/[^/]*/agent/main[.][jt]s' /proc/[0-9]*/cmdline | cut -d / -f 3)
echo pids=$pids
for try in $(seq 20); do
  answer=$(shoal version --json)
  case $answer in *'"agent":{'*) break ;; esac
  [ -n "$pids" ] && sleep 1 || break
done
printf 'version=%s\\n' "$answer"`;

export async function readFacts(shell: Shell): Promise<Facts> {
  const ran = await shell.run(SCRIPT);
  const pairs = [...String(ran.out).matchAll(/^(\w+)=(.*)$/gm)];
  const values = new Map(pairs.map(([, key, value = '']) => [key, oneLine(value)]));
  if (!values.has('version')) throw badRequest(`cannot inspect ${shell.name}: ${reasonOf(ran)}`);
  const text = (key: string): string => values.get(key) ?? '';
  const list = (key: string): string[] => text(key).split(' ').filter(Boolean);
  const [docker = '', dockerRoot = ''] = list('docker');
  return {
    machine: text('machine'),
    processor: PROCESSORS[text('machine')],
    hostname: text('hostname'),
    systems: list('systems'),
    systemVersion: Number.parseInt(text('release'), 10),
    kernel: text('kernel'),
    hasMatches: values.has('matches'),
    hasDockerChains: values.has('chains'),
    glibc: list('glibc')[1] ?? '',
    hasLibatomic: values.has('libatomic'),
    programs: list('programs'),
    docker,
    dockerRoot,
    hasSystemd: values.has('systemd'),
    hasKernelWireGuard: values.has('wireguard'),
    hasVmxnet3: values.has('vmxnet3'),
    firewall: text('firewall'),
    addresses: list('addresses'),
    listener: text('listener'),
    freeMegabytes: Math.floor(Math.min(...list('free').map(Number)) / 1024),
    isInstalled: values.has('installed'),
    flags: list('flags'),
    variables: list('variables'),
    pids: text('pids'),
    agent: dataOf<{ agent: PingInfo | null }>(text('version'))?.agent ?? null,
  };
}

/** Returns `data` of an answer with --json, or undefined if the text is none. */
export const dataOf = <T>(answer: string | Buffer): T | undefined =>
  tryOr(undefined, () => JSON.parse(String(answer)).data);

/** Runs a script in which `shoal` and `$SHOAL_SOCKET` are those of the host's agent. */
export const runWithAgent = (shell: Shell, script: string, input?: string): Promise<ScriptResult> =>
  shell.run(`${SETTINGS}\n${script}`, input);
