#!/bin/sh
# build.sh FOLDER PACKAGES [MIRROR]: makes the kernel, the initrd and the disk of a new Debian 13 server in FOLDER.
# It has no Docker, unless PACKAGES names it: a list with commas, which may be empty.
# Its apt reads a folder on the disk, so packages are installed for real on a machine that reaches no mirror.
set -eu
folder=$1 root=$1/root packages=$2
shift 2

SERVER=linux-image-cloud-amd64,systemd-sysv,udev,dbus,libpam-systemd,openssh-server,sudo,apparmor,iproute2,procps,curl,ca-certificates
OFFERED='docker.io docker-cli libatomic1 iptables nftables wireguard-tools ufw xfsprogs rsync nfs-kernel-server iperf3'

# The initrd holds only the modules for the disk, since an emulated processor unpacks it slowly.
mmdebstrap --quiet --variant=apt --include="$SERVER${packages:+,$packages}" --skip=cleanup/apt/lists --dpkgopt=force-unsafe-io --dpkgopt=force-confold \
  --essential-hook='mkdir -p "$1/etc/initramfs-tools/conf.d"; echo MODULES=list >"$1/etc/initramfs-tools/conf.d/vm"' \
  --essential-hook='printf "virtio_pci\nvirtio_blk\next4\n" >"$1/etc/initramfs-tools/modules"' \
  --customize-hook="chroot \"\$1\" apt-get install -qq --download-only --reinstall $OFFERED" \
  --customize-hook='mkdir "$1/srv/debs"; mv "$1"/var/cache/apt/archives/*.deb "$1/srv/debs"' \
  trixie "$root" "$@"

(cd "$root/srv/debs" && dpkg-scanpackages . >Packages 2>/dev/null)
rm -rf "$root"/var/lib/apt/lists/* "$root"/etc/apt/sources.list.d/* "$root/etc/dpkg/dpkg.cfg.d/99mmdebstrap"
echo 'deb [trusted=yes] file:/srv/debs ./' >"$root/etc/apt/sources.list"
echo '/dev/vda / ext4 defaults 0 1' >"$root/etc/fstab"
: >"$root/etc/machine-id"
# Each machine gets its own of these.
rm -f "$root/etc/hostname" "$root/etc/hosts" "$root/etc/resolv.conf" "$root"/etc/ssh/ssh_host_*
printf 'HostKey /etc/ssh/host_key\nAuthorizedKeysFile /etc/ssh/authorized_keys\n' >"$root/etc/ssh/sshd_config.d/test.conf"

chroot "$root" systemctl --quiet enable systemd-networkd
chroot "$root" systemctl --quiet mask apt-daily.timer apt-daily-upgrade.timer e2scrub_reap.service
chroot "$root" useradd --create-home --shell /bin/bash debian
echo 'debian ALL=(ALL) NOPASSWD:ALL' >"$root/etc/sudoers.d/debian"
# Otherwise each login starts the user's own systemd anew.
install -D /dev/null "$root/var/lib/systemd/linger/debian"

cp "$root"/boot/vmlinuz-* "$folder/kernel"
cp "$root"/boot/initrd.img-* "$folder/initrd"
mkfs.ext4 -q -d "$root" "$folder/disk" 12G
rm -rf --one-file-system "$root"
