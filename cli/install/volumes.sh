#!/bin/sh
# Puts the folder of Docker's volumes on xfs, in a file or on an empty disk.
#
#   volumes.sh check|copy|switch|grow DATA_ROOT BYTES|DISK
#
# Docker keeps its folder until `switch` writes the drop-in of its unit. So after a power cut it starts on the former files or on all new ones.
set -eu
export LC_ALL=C

action=$1 root=$2 wanted=$3
VOLUMES=$root/volumes
FILE=$root/volumes.xfs
FORMER=$root/volumes.former
# Has the UUID of a file system that Docker has not used yet. Only such a file system is ever overwritten.
UNFINISHED=$root/volumes.unfinished
DROP_IN=/etc/systemd/system/docker.service.d/shoal-volumes.conf
RUN=/run/shoal-volumes
# A second view of the data root, without what is mounted below it.
UNDER=$RUN/under
OLD=$UNDER/volumes
NEW=$RUN/new
WORK=$NEW/.shoal-copy
GIB=1073741824
export DOCKER_HOST=unix:///var/run/docker.sock

step() { echo "step: $*" || true; }
fail() {
  echo "shoal: $*" >&2
  exit 1
}
is_disk() { case $wanted in /*) true ;; *) false ;; esac; }
is_set_up() { [ -e "$DROP_IN" ]; }
gib() { echo "$((($1 + GIB - 1) / GIB))G"; }
uuid_of() { blkid -p -o value -s UUID "$1" 2>/dev/null || true; }
is_unfinished() { [ -s "$UNFINISHED" ] && [ "$(uuid_of "$1")" = "$(cat "$UNFINISHED")" ]; }

# Writes standard input to a file in one step, and waits for the disk.
put() {
  mkdir -p "${1%/*}"
  cat >"$1.new"
  sync "$1.new"
  mv "$1.new" "$1"
  sync "${1%/*}" "${1%/*/*}"
}

check_disk() {
  [ -b "$wanted" ] || fail "$wanted is no disk: \`lsblk -p\` there lists the disks"
  if is_unfinished "$wanted"; then return; fi
  [ "$(lsblk -nro NAME,MOUNTPOINT "$wanted" | wc -w)" = 1 ] ||
    fail "$wanted has partitions or is in use: choose an empty disk"
  found=$(wipefs -n --noheadings -O TYPE "$wanted" | head -n 1)
  [ -z "$found" ] && [ -z "$(head -c 1048576 "$wanted" | tr -d '\0' | head -c 1 | od -An)" ] ||
    fail "$wanted is not empty${found:+, it has $found}: choose another disk, or erase it there by \`wipefs -a $wanted; dd if=/dev/zero of=$wanted bs=1M count=1\`"
}

# The data root's disk must keep 15 % and 2 GiB free, for images and logs.
check_room() {
  place=$root
  while [ ! -d "$place" ]; do place=$(dirname "$place"); done
  set -- $(df -B1 --output=size,avail "$place" | tail -n 1) $(du -B1 "$FILE" 2>/dev/null || echo 0)
  spare=$(($1 * 15 / 100 > 2 * GIB ? $1 * 15 / 100 : 2 * GIB))
  most=$(($2 + $3 - spare))
  [ "$wanted" -gt "$most" ] || return 0
  advice="give at most $((most / GIB))G, or an empty disk"
  [ "$most" -ge $GIB ] || advice='make room, or give an empty disk'
  [ ! -d "$FORMER" ] || advice="$advice; the former files in $FORMER take room too"
  fail "$(gib "$wanted") would leave less than $(gib $spare) free on the disk of $root: $advice"
}

check_fit() {
  [ -d "$VOLUMES" ] || return 0
  size=$wanted
  if is_disk; then size=$(blockdev --getsize64 "$wanted"); fi
  # Docker mounts the folders of volumes with options from elsewhere, except those of set-aside volumes.
  used=$(grep -LsF "$VOLUMES/" "$VOLUMES"/*/opts.json | sed 's/opts.json$/_data/' | du -sxB1 -X /dev/stdin "$VOLUMES" 2>/dev/null | cut -f 1)
  [ -n "$used" ] || fail "the size of the volumes cannot be measured: \`du -sx $VOLUMES\` there may say why"
  [ $((used + used / 5 + GIB / 4)) -le "$size" ] ||
    fail "the volumes take $(gib "$used"), and $(gib "$size") leave them no room to grow: give at least $(gib $((used + used / 5 + GIB / 4)))"
}

check_folder() {
  [ ! -L "$VOLUMES" ] && ! mountpoint -q "$VOLUMES" ||
    fail "$VOLUMES is a link or a mount point of your own: put xfs or btrfs there yourself"
  for mounted in $(findmnt -rno TARGET | grep "^$VOLUMES/" || true); do
    [ -e "${mounted%/_data}/opts.json" ] || fail "$mounted is a mount point of your own, which would be hidden: unmount it first"
  done
  [ ! -e "$FORMER" ] || fail "$FORMER is in the way: move or delete it"
  [ ! -e "$FILE" ] || [ -e "$UNFINISHED" ] || fail "$FILE exists and may have data: move or delete it"
  [ "$(docker info --format '{{.LiveRestoreEnabled}}' 2>/dev/null)" != true ] ||
    fail 'containers outlive Docker there: set "live-restore" to false in /etc/docker/daemon.json meanwhile, and run `systemctl reload docker`'
}

check_growth() {
  mountpoint -q "$VOLUMES" || fail "$VOLUMES is not mounted: \`systemctl status $VOLUMES\` there says why"
  source=$(findmnt -no SOURCE "$VOLUMES")
  if [ ! -e "$FILE" ]; then
    [ "$(realpath -m "$wanted")" = "$(realpath "$source")" ] || fail "the volumes are on $source: enlarge that disk, and give its name"
  elif is_disk; then
    fail "the volumes are in $FILE, and shoal moves them only once: give a larger size"
  elif [ "$wanted" -lt "$(stat -c %s "$FILE")" ]; then
    fail "$FILE has $(gib "$(stat -c %s "$FILE")"), and xfs cannot shrink: give a larger size"
  elif [ "$wanted" -gt "$(stat -c %s "$FILE")" ]; then
    check_room
  fi
}

has_reflinks() (
  trial=$(mktemp -p "$root" 2>/dev/null) || exit
  trap 'rm -f "$trial" "$trial.2"' EXIT
  case $(stat -fc %T "$root") in xfs | btrfs) cp --reflink=always "$trial" "$trial.2" 2>/dev/null ;; *) false ;; esac
)

# Changes nothing. Prints `plan=move`, `plan=grow`, or `plan=none` if a file would gain nothing.
check() {
  [ -d /run/systemd/system ] || fail 'there is no systemd, which would mount the volumes before Docker starts: put xfs or btrfs under Docker yourself'
  case $root in *[!A-Za-z0-9_./-]*) fail "Docker's data root $root has a space or a sign in its name: put xfs or btrfs there yourself" ;; esac
  if is_set_up; then
    check_growth
    echo plan=grow
    return
  fi
  check_folder
  if is_disk; then
    check_disk
  elif has_reflinks; then
    echo plan=none
    return
  else
    check_room
  fi
  check_fit
  grep -qw xfs /proc/filesystems || modprobe -nq xfs || fail 'the kernel has no xfs: install its module'
  echo plan=move
}

# A sparse file would let the disk run full under a file system that still shows room.
allocate() {
  fallocate -l "$wanted" "$FILE" && sync "$FILE" && [ "$(du -B1 "$FILE" | cut -f 1)" -ge "$wanted" ]
}

mount_new() {
  if is_disk; then mount -t xfs "$wanted" $NEW; else mount -t xfs -o loop "$FILE" $NEW; fi
}

format() {
  step 'making the file system'
  rm -f "$FILE"
  is_unfinished "$place" || put "$UNFINISHED" </proc/sys/kernel/random/uuid
  if ! is_disk; then
    (umask 077 && : >"$FILE")
    allocate || { rm -f "$FILE" && fail "the file system of $root cannot reserve $(gib "$wanted"): give an empty disk"; }
  fi
  # Without -K, mkfs would make the file sparse.
  mkfs.xfs -qfK -m "reflink=1,uuid=$(cat "$UNFINISHED")" "$place"
}

unmount_all() {
  for mounted in $NEW $UNDER; do umount $mounted 2>/dev/null || true; done
  [ "$(findmnt -no SOURCE "$VOLUMES" || true)" != shoal-guard ] || umount -l "$VOLUMES"
}

begin() {
  mkdir -p $NEW $UNDER
  chmod 700 $RUN
  exec 9>$RUN/lock
  flock -n 9 || { step 'waiting for an earlier run' && flock 9; }
  unmount_all
  trap unmount_all EXIT
  trap 'exit 1' HUP INT TERM PIPE
  mount --bind "$root" $UNDER
  mount --make-private $UNDER
}

stamps() { (cd $OLD && find . -ignore_readdir_race -type f -printf '%i:%s:%C@ %p\0') | sort -z -T $WORK; }

# rsync takes a file with the same size and mtime for unchanged. So each copy is deleted first unless its file has kept inode, size and ctime (rule M1).
pass() {
  mkdir -p $WORK
  touch $WORK/copied
  stamps >$WORK/now
  if [ "$1" = running ]; then sleep 2 && sync -f $OLD; fi
  comm -z -12 $WORK/copied $WORK/now | cut -z -d ' ' -f 2- | sort -z -T $WORK >$WORK/kept
  (cd $NEW && find . -path ./.shoal-copy -prune -o -type f -print0 | sort -z -T $WORK | comm -z -23 - $WORK/kept | xargs -0r rm -f)
  code=0
  rsync -aHAXS --numeric-ids --delete --exclude /.shoal-copy $OLD/ $NEW/ 2>$RUN/errors || code=$?
  # 24: files have vanished meanwhile.
  case $1:$code in
    *:0 | running:24) sync -f $NEW ;;
    running:23) return 0 ;;
    *) fail "the copy has failed, and Docker keeps its former volumes: $(head -n 1 $RUN/errors)" ;;
  esac
  mv $WORK/now $WORK/copied
}

copy() {
  begin
  ! is_set_up || fail 'another run has moved the volumes meanwhile: run this again'
  systemctl --quiet is-active docker.service || fail 'Docker does not run as docker.service there, as when it is from snap: install the Docker of the system'
  place=$FILE
  if is_disk; then place=$wanted && check_disk; fi
  if ! { is_unfinished "$place" && { is_disk || [ "$(stat -c %s "$FILE")" = "$wanted" ]; } && mount_new 2>/dev/null; }; then
    format
    mount_new
  fi
  step 'copying the volumes, while their containers run'
  pass running
  step 'copying what has changed meanwhile'
  pass running
}

start_docker() {
  step 'starting Docker'
  systemctl start docker.service || return
  for unit in $units; do systemctl start "$unit" || true; done
  for container in $others; do docker start "$container" >/dev/null 2>&1 || true; done
}

stop_docker() {
  step 'stopping Docker'
  # The socket would start Docker again.
  systemctl stop docker.socket 2>/dev/null || true
  systemctl stop docker.service
  ! grep -qsaP 'containerd-shim[^\0]*\0-namespace\0moby\0' /proc/[0-9]*/cmdline ||
    fail 'a container has outlived Docker, so Docker keeps its former volumes: stop the slow containers, and run this again'
  # From here on no program reaches the former files by their path, and Docker cannot start.
  mount -t tmpfs -o ro shoal-guard "$VOLUMES"
  # These children of the agent write standby copies without Docker, and may be ended at any moment (rule M2).
  for pid in $(grep -lsaP 'data/mirror/program\.[jt]s\0' /proc/[0-9]*/cmdline | cut -d / -f 3); do kill -9 "$pid" || true; done
  for _ in $(seq 20); do
    writer=$(find /proc/[0-9]*/fd -lname "$VOLUMES/*" -perm -u+w 2>/dev/null | head -n 1 | cut -d / -f 3)
    [ -n "$writer" ] || return 0
    sleep 1
  done
  fail "$(cat "/proc/$writer/comm") (process $writer) writes to $VOLUMES, so Docker keeps its former volumes: end it, and run this again"
}

# Prints INODE:BIRTH for each folder, in nanoseconds. Rust's stat ignores the precision in `%.9W`, so the fraction comes from `%w`.
folder_ids() { stat -c '%i:%W %w' "$@" | sed -e 's/ [^.]*\.\([0-9]*\).*/\1/' -e 's/ .*//'; }

# A standby knows the folder of its volume by inode and birth. These notes tell the agent that the new folders succeed the former ones (rule F6).
note_successions() {
  for folder in "$OLD"/*/_data; do
    [ -d "$folder" ] || continue
    new=$NEW/${folder#"$OLD"/}
    folder_ids "$new" "$folder" >"${new%/*}/._data.shoal-was"
  done
}

write_units() {
  what=$FILE options=loop,nofail tuning=
  if is_disk; then
    what=/dev/disk/by-uuid/$(cat "$UNFINISHED") options=nofail
  else
    # fstrim would make the file sparse, and without direct IO its data would be in memory twice.
    tuning="ExecStartPre=-/bin/sh -c 'loop=\$\$(findmnt -no SOURCE $VOLUMES); echo 0 >/sys/block/\$\${loop##*/}/queue/discard_max_bytes; losetup --direct-io=on \$\$loop'"
  fi
  put "/etc/systemd/system/$(systemd-escape --path --suffix=mount "$VOLUMES")" <<EOF
[Unit]
Description=Docker's volumes on xfs

[Mount]
What=$what
Where=$VOLUMES
Type=xfs
Options=$options
TimeoutSec=10min
EOF
  put $DROP_IN <<EOF
# Written by \`shoal host volumes\`. Without its volumes Docker would start containers on empty ones.
[Unit]
RequiresMountsFor=$VOLUMES
AssertPathIsMountPoint=$VOLUMES

[Service]
$tuning
EOF
}

# Takes the former files out from under the mount. The bare folder becomes immutable, so that a dockerd without systemd fails too.
put_former_aside() {
  rm -f "$UNFINISHED"
  if [ -n "$(ls -A $OLD)" ]; then
    mkdir -p -m 700 "$FORMER"
    find $OLD -mindepth 1 -maxdepth 1 -exec mv -t $UNDER/volumes.former {} +
  fi
  xfs_io -r -c 'chattr +i' $OLD 2>/dev/null || true
  sync -f "$root"
}

switch() {
  begin
  ! is_set_up && is_unfinished "$(if is_disk; then echo "$wanted"; else echo "$FILE"; fi)" || fail 'another run has come between: run this again'
  mount_new
  others=$(docker ps --format '{{.ID}} {{.Label "shoal.host"}}{{.Label "shoal.proxy"}}{{.Label "shoal.restic"}}' | awk 'NF == 1')
  units=$(for unit in $(systemctl show --value -p RequiredBy,BoundBy,ConsistsOf docker.service); do
    if systemctl --quiet is-active "$unit"; then echo "$unit"; fi
  done)
  # Docker must start again, also if the connection breaks.
  trap '' HUP INT PIPE
  trap 'unmount_all; systemctl daemon-reload; start_docker' EXIT
  stop_docker
  step 'copying the last changes'
  pass still
  stamps | cmp -s - $WORK/copied || fail "another program changes $VOLUMES, so Docker keeps its former volumes: end it, and run this again"
  note_successions
  rm -rf $WORK
  sync -f $NEW
  umount $NEW
  step 'writing the units'
  write_units
  step 'putting the former files aside'
  put_former_aside
  trap - EXIT
  unmount_all
  systemctl daemon-reload
  start_docker || fail "Docker does not start on the new volumes: see \`journalctl -u docker\` and \`systemctl status $VOLUMES\`"
}

# Also ends what a power cut has left of `switch`.
grow() {
  begin
  put_former_aside
  step 'growing the file system'
  if ! is_disk; then
    before=$(stat -c %s "$FILE")
    allocate || { truncate -s "$before" "$FILE" && fail "the disk of $root has no room for $(gib "$wanted"): make room"; }
    losetup --set-capacity "$(findmnt -no SOURCE "$VOLUMES")"
  fi
  xfs_growfs "$VOLUMES" >/dev/null
}

"$action"
