/** Judges whether a host can run shoal, and names the command that installs what is missing. */

import { setTimeout as sleep } from 'node:timers/promises';
import { isOlderVersion } from '../../../protocol/base/formats/releases.ts';
import { IPTABLES_CHAIN_ERROR } from '../../../protocol/base/words/docker-chains.ts';
import { badRequest } from '../../base/failure.ts';
import type { Context } from '../../connection/context.ts';
import type { Processor } from '../../install/archive.ts';
import type { Facts } from './facts.ts';
import { isSet } from './flags.ts';
import { quote, reasonOf, type ScriptResult, type Shell } from './shell.ts';

export interface MissingPackages {
  /** `has no Docker, nft` */
  what: string;
  /** a command for root; null: the system's package manager is unknown */
  fix: string | null;
  /** what to do if no command helps */
  advice?: string;
}

const OLDEST_GLIBC = '2.28';
const OLDEST_DOCKER = '20.10';
/** The package takes 55 MB, and its content 165 MB. */
const NEEDED_MEGABYTES = 280;

const INSTALL: Readonly<Record<string, string>> = {
  'apt-get': 'apt-get update && DEBIAN_FRONTEND=noninteractive apt-get -o DPkg::Lock::Timeout=300 install -y',
  dnf: 'dnf install -y',
  yum: 'yum install -y',
  zypper: 'zypper --non-interactive install',
  pacman: 'pacman -S --needed --noconfirm',
};
/** Red Hat's systems have no Docker of their own. */
export const DOCKER_REPOSITORY =
  'curl -fsSL https://download.docker.com/linux/rhel/docker-ce.repo -o /etc/yum.repos.d/docker-ce.repo';

/** Returns the host's processor. Throws CommandError if no package can be installed there. */
export function checkMachine(name: string, { machine, processor, glibc, freeMegabytes }: Facts): Processor {
  if (!processor) throw badRequest(`${name} is ${machine}: shoal needs Linux on x86_64 or aarch64`);
  if (isOlderVersion(glibc, OLDEST_GLIBC))
    throw badRequest(
      `${name} has ${glibc ? `glibc ${glibc}` : 'no glibc'}: shoal needs ${OLDEST_GLIBC} or later, or run the agent in a container`,
    );
  if (freeMegabytes < NEEDED_MEGABYTES)
    throw badRequest(
      `${name} has ${freeMegabytes} MB free in /opt or /var/tmp: free up disk space, since shoal needs ${NEEDED_MEGABYTES} MB`,
    );
  return processor;
}

/**
 * Throws CommandError for obstacles that only the administrator may remove, since other programs depend on
 * them.
 */
export function checkConflicts(name: string, facts: Facts, flags: readonly string[]): void {
  const { docker, dockerRoot, listener, agent } = facts;
  if (docker && !isSet('--engine', flags, facts)) {
    if (isOlderVersion(docker, OLDEST_DOCKER))
      throw badRequest(`${name} has Docker ${docker}: upgrade it to ${OLDEST_DOCKER} or later`);
    if (dockerRoot.startsWith('/var/snap/'))
      throw badRequest(
        `${name} has Docker from snap, which cannot mount shoal's files: save its volumes, run \`sudo snap remove docker\` there, and run this again with --install-packages`,
      );
  }
  if (listener && !agent && !facts.pids && !isSet('--listen', flags, facts))
    throw badRequest(
      `port 7946 of ${name} is in use by ${listener === 'dockerd' ? "Docker's Swarm mode" : listener}: stop that, or add \`-- --listen 0.0.0.0:7950\``,
    );
}

/**
 * Makes a network and removes it. Docker may keep its rules elsewhere than in the chains that `readFacts`
 * looks for.
 */
const TRY_NETWORK =
  'export DOCKER_HOST=unix:///var/run/docker.sock; made=$(docker network create shoal-trial-$$) && docker network rm $made';

/**
 * Throws CommandError if a reload of the firewall has deleted Docker's chains, without which it makes no
 * network.
 */
export async function checkChains(shell: Shell, facts: Facts, flags: readonly string[]): Promise<void> {
  if (!facts.docker || facts.hasDockerChains || isSet('--engine', flags, facts)) return;
  if (IPTABLES_CHAIN_ERROR.test((await shell.run(TRY_NETWORK)).words))
    throw badRequest(
      `Docker's own firewall chains are gone on ${shell.name}, so it cannot create networks: run \`sudo systemctl restart docker\` there, which restarts its containers`,
    );
}

/** Red Hat Enterprise Linux and its rebuilds. */
const isOfRedHat = ([system = '', ...relatives]: string[]): boolean =>
  system !== 'amzn' && relatives.includes('fedora');

/**
 * Ubuntu's Docker only suggests buildx, without which it cannot use BuildKit. Debian 12 has no such package.
 */
const BUILDX_IF_OFFERED = '$(apt-cache pkgnames docker-buildx | grep -x docker-buildx)';

export function dockerPackage(manager: string, systems: string[]): string {
  if (manager === 'apt-get') return `docker.io ${BUILDX_IF_OFFERED}`;
  if (systems[0] === 'fedora') return 'moby-engine';
  return isOfRedHat(systems) ? 'docker-ce' : 'docker';
}

export const ipPackage = (manager: string): string =>
  manager === 'dnf' || manager === 'yum' ? 'iproute' : 'iproute2';

const libatomicPackage = (manager: string): string =>
  manager === 'apt-get' || manager === 'zypper' ? 'libatomic1' : 'libatomic';

const managerOf = ({ programs }: Facts): string =>
  Object.keys(INSTALL).find((manager) => programs.includes(manager)) ?? '';

/** Throws CommandError if the Node of a package without its own libatomic would not start on the host. */
export function checkLibraries(name: string, facts: Facts): void {
  if (facts.hasLibatomic) return;
  const manager = managerOf(facts);
  const fix = `${installCommand(manager)} ${libatomicPackage(manager)}`;
  const advice = manager ? `run there: sudo sh -c ${quote(fix)}` : 'install that there, and run this again';
  throw badRequest(`${name} has no libatomic, which this package needs; ${advice}`);
}

/** Returns the command that installs the packages whose names follow it. */
export function installCommand(manager: string, { withRecommended = true } = {}): string {
  const flag = withRecommended ? ' --install-recommends' : ' --no-install-recommends';
  return `${INSTALL[manager]}${manager === 'apt-get' ? flag : ''}`;
}

/**
 * Debian's Docker only recommends its command and AppArmor, and some providers turn recommended packages off.
 * Beside wireguard-tools, apt would install another kernel on a host whose own is not Debian's.
 */
const installing = (manager: string, names: readonly string[]): string[] =>
  (manager === 'apt-get'
    ? [names.filter((name) => !isOfWireGuard(name)), names.filter(isOfWireGuard)]
    : [names]
  ).flatMap((some, at) =>
    some.length === 0 ? [] : `${installCommand(manager, { withRecommended: at === 0 })} ${some.join(' ')}`,
  );

const isOfWireGuard = (name: string): boolean => name.startsWith('wireguard-');

const SHOWN: Readonly<Record<string, string>> = {
  dockerd: 'Docker',
  docker: 'docker command',
  xt_addrtype: 'kernel modules for iptables',
};

export function missingPackages(
  facts: Facts,
  flags: readonly string[],
  { encrypts = false, volumes = false } = {},
): MissingPackages | null {
  const has = (program: string): boolean => facts.programs.includes(program);
  const manager = managerOf(facts);
  const isDockerOff = !facts.docker && !isSet('--engine', flags, facts);
  const redHat = isOfRedHat(facts.systems) ? facts.systemVersion : 0;
  if (encrypts && redHat === 8 && !facts.hasKernelWireGuard)
    return {
      what: 'has no WireGuard',
      fix: null,
      advice: 'use version 9 of its distribution, or a mesh without encryption',
    };
  const packages: Record<string, string> = {
    ...(redHat >= 10 && !facts.hasMatches && { xt_addrtype: quote(`kernel-modules-extra-${facts.kernel}`) }),
    ...(isDockerOff && { dockerd: dockerPackage(manager, facts.systems) }),
    ...(isDockerOff &&
      has('dockerd') && { docker: isOfRedHat(facts.systems) ? 'docker-ce-cli' : 'docker-cli' }),
    ip: ipPackage(manager),
    nft: 'nftables',
    iptables: 'iptables',
    tar: 'tar',
    gzip: 'gzip',
    ...(facts.hasVmxnet3 && { ethtool: 'ethtool' }),
    ...(encrypts && { wg: 'wireguard-tools' }),
    ...(encrypts && !facts.hasKernelWireGuard && { 'wireguard-go': 'wireguard-go' }),
    ...(volumes && { 'mkfs.xfs': 'xfsprogs', rsync: 'rsync' }),
  };
  const missing = Object.keys(packages).filter((program) => !has(program));
  if (missing.length === 0 && !isDockerOff) return null;
  const names = missing.map((program) => packages[program] ?? program);
  const what = [
    missing.length > 0 && `has no ${missing.map((program) => SHOWN[program] ?? program).join(', ')}`,
    isDockerOff && has('dockerd') && has('docker') && 'has a Docker daemon that does not answer',
  ];
  const steps = [
    names.includes('docker-ce') && DOCKER_REPOSITORY,
    ...installing(manager, names),
    isDockerOff && (facts.hasSystemd ? 'systemctl enable --now docker' : 'service docker start'),
  ];
  return {
    what: what.filter(Boolean).join(', and '),
    fix: names.length > 0 && !manager ? null : steps.filter(Boolean).join(' && '),
  };
}

/** A new machine often runs apt just after its first boot, and `apt-get update` does not wait for that. */
const LOCKED = /^E: (?:Could not get lock|Unable to lock|Unable to acquire)/m;
const LOCKED_MS = 10 * 60_000;

/** Runs the command that installs missing packages, and repeats it while another apt holds a lock. */
async function runFix(shell: Shell, fix: string): Promise<ScriptResult> {
  shell.doing('installing packages');
  for (const end = performance.now() + LOCKED_MS; ; await sleep(3_000)) {
    const ran = await shell.run(`export LC_ALL=C; ${fix}`);
    if (ran.code === 0 || !LOCKED.test(ran.words) || performance.now() > end) return ran;
    shell.doing('installing packages, once another apt has finished');
  }
}

/** Installs what a host lacks, or throws CommandError with the command for that. */
export async function installMissing(
  context: Context,
  shell: Shell,
  { what, fix, advice }: MissingPackages,
  mayInstall = false,
): Promise<void> {
  if (fix === null)
    throw badRequest(`${shell.name} ${what}: ${advice ?? 'install that there, and run this again'}`);
  if (!mayInstall)
    throw badRequest(`${shell.name} ${what}: add --install-packages, or run there: sudo sh -c ${quote(fix)}`);
  context.tell(`${shell.name} ${what}: running ${fix}`);
  const ran = await runFix(shell, fix);
  if (ran.code !== 0) throw badRequest(`${shell.name} ${what}, and the fix has failed: ${reasonOf(ran)}`);
}

/** Names the command that lets the other hosts through this host's firewall. shoal never opens one itself. */
export function firewallAdvice({ firewall }: Facts, others: readonly string[]): string | null {
  const commands: Record<string, string[]> = {
    ufw: others.map((address) => `sudo ufw allow from ${address}`),
    iptables: others.map((address) => `sudo iptables -I INPUT -s ${address} -j ACCEPT`),
    firewalld: [
      ...others.map((address) => `sudo firewall-cmd --permanent --zone=trusted --add-source=${address}`),
      'sudo firewall-cmd --reload',
    ],
  };
  return commands[firewall]?.join(' && ') ?? null;
}
