// Checks and installs what a machine needs for beds of real hosts.
import { spawnSync } from 'node:child_process';
import { accessSync, constants, existsSync } from 'node:fs';
import { fetchNewerDocker, NEWER_USR } from './newer-docker.ts';
import { messageOf, run } from './run.ts';

/** Each command that is needed, with its Debian package. */
const NEEDED: Readonly<Record<string, string>> = {
  dockerd: 'docker.io',
  docker: 'docker.io',
  busybox: 'busybox-static',
  ip: 'iproute2',
  'iptables-restore': 'iptables',
  ps: 'procps',
  nft: 'nftables',
  ethtool: 'ethtool',
  conntrack: 'conntrack',
  dig: 'bind9-dnsutils',
  'musl-gcc': 'musl-tools',
  tcpdump: 'tcpdump',
  wg: 'wireguard-tools',
  'wireguard-go': 'wireguard-go',
};
/** Test files run side by side, and apt-get fails while another one works. */
const APT = ['flock', '/run/shoal-test-apt.lock', 'apt-get'];
const PATHS = ['/usr/local/sbin', '/usr/local/bin', '/usr/sbin', '/usr/bin', '/sbin', '/bin'];

export type Availability = { ok: true } | { ok: false; why: string };

/** Tells whether beds can be raised on this machine now, and changes nothing. `SHOAL_TEST_HOSTS=0` switches them off. */
export function available(): Availability {
  const why = obstacle();
  if (why !== undefined) return { ok: false, why };
  const packages = missing();
  if (!existsSync(NEWER_USR)) packages.push('a current Docker');
  if (packages.length === 0) return { ok: true };
  return { ok: false, why: `${packages.join(', ')} not installed: run npm run hosts -- setup` };
}

/**
 * Installs what is missing, only as root on Debian and its relatives, and announces it in one line by `say`. `more`
 * lists further commands with their packages. Returns the result of `available` afterwards.
 */
export async function setUp(
  say: (line: string) => void,
  more: Readonly<Record<string, string>> = {},
): Promise<Availability> {
  const packages = missing({ ...NEEDED, ...more });
  if (obstacle() !== undefined) return available();
  const notInstalled = packages.length === 0 ? undefined : await install(say, packages, 'test hosts');
  const why = notInstalled ?? (await fetchDocker(say));
  return why === undefined ? available() : { ok: false, why };
}

/** Fetches the Docker of the test hosts unless it is there, and returns the reason if that fails. */
async function fetchDocker(say: (line: string) => void): Promise<string | undefined> {
  if (existsSync(NEWER_USR)) return undefined;
  say("fetching Debian's newest Docker for test hosts");
  try {
    await fetchNewerDocker();
    return undefined;
  } catch (error) {
    return `no current Docker can be fetched: ${messageOf(error)}`;
  }
}

/** Installs Debian packages, and returns the reason if that fails. */
export async function install(
  say: (line: string) => void,
  packages: readonly string[],
  purpose: string,
): Promise<string | undefined> {
  if (!has('apt-get')) return `install ${packages.join(', ')}: only Debian's apt-get is known here`;
  say(`installing ${packages.join(' ')} with apt-get for ${purpose}`);
  // Update first, since yesterday's package list may name files that are gone.
  const env = { DEBIAN_FRONTEND: 'noninteractive' };
  const updated = await run([...APT, 'update'], { env, timeoutMs: 300_000 });
  const command = [...APT, 'install', '--yes', '--no-install-recommends', ...packages];
  const installed = updated.code === 0 ? await run(command, { env, timeoutMs: 600_000 }) : updated;
  if (installed.code === 0) return undefined;
  return `apt-get cannot install ${packages.join(' ')}: ${installed.stderr.trim().split('\n').at(-1) ?? ''}`;
}

function obstacle(): string | undefined {
  if (process.env.SHOAL_TEST_HOSTS === '0') return 'SHOAL_TEST_HOSTS=0 is set';
  if (process.platform !== 'linux') return 'real hosts need Linux';
  if (process.getuid?.() !== 0) return 'real hosts need root';
  const namespaces = spawnSync('unshare', ['--mount', '--uts', '--net', '--pid', 'true']);
  if (namespaces.status !== 0) return 'namespaces cannot be made here (unshare fails)';
  try {
    accessSync('/sys/fs/cgroup', constants.W_OK);
  } catch {
    return '/sys/fs/cgroup cannot be written to';
  }
  return undefined;
}

function missing(needed = NEEDED): string[] {
  const absent = Object.entries(needed).filter(([command]) => !has(command));
  return [...new Set(absent.map(([, name]) => name))];
}

function has(command: string): boolean {
  return PATHS.some((path) => existsSync(`${path}/${command}`));
}
