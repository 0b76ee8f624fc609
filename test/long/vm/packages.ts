/** An emulated machine would take many minutes to install these. Tests with this list share one disk. */
export const PACKAGES = [
  'docker.io',
  'docker-cli',
  'libatomic1',
  'iptables',
  'nftables',
  'xfsprogs',
  'rsync',
  'nfs-kernel-server',
];
