/** Every program that a test or a benchmark needs, and where it comes from. `packages.ts` gets Debian's. */

/** The programs that are installed if they are missing, each with its Debian packages. */
export const INSTALLED = {
  busybox: 'busybox-static',
  caddy: 'caddy',
  chattr: 'e2fsprogs',
  chromium: 'chromium fonts-dejavu-core',
  conntrack: 'conntrack',
  curl: 'curl',
  debugfs: 'e2fsprogs',
  dig: 'bind9-dnsutils',
  dnsmasq: 'dnsmasq-base',
  dnsperf: 'dnsperf',
  docker: 'docker.io',
  'docker-registry': 'docker-registry',
  dockerd: 'docker.io',
  'dpkg-scanpackages': 'dpkg-dev',
  dpipe: 'vde2',
  ethtool: 'ethtool',
  gcc: 'gcc libc6-dev',
  haproxy: 'haproxy',
  ip: 'iproute2',
  iperf3: 'iperf3',
  iptables: 'iptables',
  'iptables-restore': 'iptables',
  keepalived: 'keepalived',
  'mkfs.btrfs': 'btrfs-progs',
  'mkfs.ext4': 'e2fsprogs',
  'mkfs.xfs': 'xfsprogs',
  mmdebstrap: 'mmdebstrap',
  'musl-gcc': 'musl-tools',
  named: 'bind9',
  nc: 'netcat-openbsd',
  nft: 'nftables',
  openssl: 'openssl',
  pebble: 'pebble',
  pgrep: 'procps',
  pngquant: 'pngquant fonts-inter',
  ps: 'procps',
  python3: 'python3',
  'qemu-system-x86_64': 'qemu-system-x86',
  rsync: 'rsync',
  script: 'bsdutils',
  spin: 'spin',
  ssh: 'openssh-client',
  'ssh-keygen': 'openssh-client',
  'systemd-escape': 'systemd',
  tcc: 'tcc libc6-dev',
  tcpdump: 'tcpdump',
  unbound: 'unbound',
  vde_plug: 'vde2',
  wg: 'wireguard-tools',
  'wireguard-go': 'wireguard-go',
  wirefilter: 'vde2',
  wrk: 'wrk',
  xfs_io: 'xfsprogs',
} as const;

/**
 * These packages are only unpacked, since installing them would start a server or change how the machine
 * works.
 */
export const UNPACKED = {
  coreutils: 'rust-coreutils',
  knotd: 'knot',
  prometheus: 'prometheus',
  promtool: 'prometheus',
  serf: 'serf',
  sshd: 'openssh-server',
  sudo: 'sudo',
  ufw: 'ufw',
} as const;

/** `hosts/conda.ts` fetches these from conda-forge, in the version that the test names. */
export const FROM_CONDA = [
  'actionlint',
  'docker-buildx',
  'docker-compose',
  'oauth2-proxy',
  'rclone',
  'restic',
  'shellcheck',
  'traefik',
] as const;

/** No test installs these. Every Debian has them, except for the last three, which a developer brings. */
export const TAKEN_FOR_GRANTED = [
  ...'apt-get bash chown chroot cp env find flock grep ldd mkdir mkfifo mount nsenter rm sh'.split(' '),
  ...'sleep stty tar taskset truncate unshare xargs'.split(' '),
  ...'git micromamba npm'.split(' '),
];

export type Installed = keyof typeof INSTALLED;
export type Unpacked = keyof typeof UNPACKED;
export type Program = Installed | Unpacked;

/** Enough for test hosts in a private network, since they bring their own dockerd. */
export const OF_PLAIN_HOSTS: readonly Installed[] = [
  'docker',
  'busybox',
  'ip',
  'iptables-restore',
  'ps',
  'nft',
  'ethtool',
  'conntrack',
  'musl-gcc',
  'wg',
  'wireguard-go',
];

/** The programs that any test on real hosts may use without asking for them. */
export const OF_HOSTS: readonly Installed[] = [...OF_PLAIN_HOSTS, 'dockerd', 'dig', 'tcpdump'];

/** What the files below a path need besides real hosts. Long tests ask for most of theirs with `setUp`. */
const NEEDS: Readonly<Record<string, readonly Program[]>> = {
  'test/cli/': ['ip', 'iptables', 'openssl', 'ps', 'script', 'ssh'],
  'test/cli/monitoring.': ['prometheus', 'promtool'],
  'test/console/': ['chromium'],
  'test/dns/': ['dig', 'ip', 'iptables', 'knotd'],
  'test/long/console/': ['chromium'],
  'test/long/data/': ['chattr'],
  'test/long/domains/': ['curl'],
  'test/model/': ['spin', 'tcc'],
};

export function programsFor(files: readonly string[]): Program[] {
  const needs = Object.entries(NEEDS).filter(([path]) => files.some((file) => file.startsWith(path)));
  return [...new Set(needs.flatMap(([, programs]) => programs))];
}

/** Returns the programs of the real hosts that these files raise, or none if they raise no host. */
export function hostProgramsFor(files: readonly string[]): readonly Installed[] {
  const raising = files.filter((file) => /^test\/(hosts|engine|long)\//.test(file));
  if (raising.length === 0) return [];
  return raising.every((file) => file === 'test/hosts/two-hosts.test.ts') ? OF_PLAIN_HOSTS : OF_HOSTS;
}
