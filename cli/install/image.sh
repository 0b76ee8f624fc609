#!/bin/sh
# Makes the container image shoal:VERSION on the local engine, without a registry. It contains a static busybox, the shared
# libraries that Node needs, and the package of `npm pack`.
#
#   npm run image                         then: docker save shoal:0.9.0 | ssh HOST docker load
#   npm run image -- shoal-0.9.0.tgz      from an existing package
#
# DOCKER_HOST chooses the engine.
set -eu

fail() {
  echo "image: $*" >&2
  exit 1
}

here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

busybox=
for path in /bin/busybox /usr/bin/busybox; do
  if [ -x "$path" ] && ! ldd "$path" >/dev/null 2>&1; then busybox=$path; fi
done
[ -n "$busybox" ] || fail 'this machine has no static busybox: install the package busybox-static'
docker version >/dev/null 2>&1 || fail "no Docker engine answers at ${DOCKER_HOST:-its usual socket}"

package=${1:-}
if [ -z "$package" ]; then
  (cd "$here/../.." && npm pack --silent --pack-destination "$work" >/dev/null) || fail 'npm pack failed: run it to see why'
  package=$(echo "$work"/shoal-*.tgz)
fi

mkdir -p "$work/out" "$work/root/bin" "$work/root/usr/local/bin" "$work/root/tmp" "$work/root/etc"
tar -xzf "$package" -C "$work/out"
version=$(sed -n 's/^ *"version": "\([0-9A-Za-z.+-]*\)".*/\1/p' "$work/out/package/package.json" | head -n 1)
build=$(sed -n 's/^ *"build": "\(.*\)".*/\1/p' "$work/out/package/dist/package.json")

root=$work/root
mv "$work/out/package/dist" "$root/shoal"
ln -s /shoal/cli/shoal "$root/usr/local/bin/shoal"
cp "$busybox" "$root/bin/busybox"
for command in $("$busybox" --list); do
  [ "$command" = busybox ] || ln -s busybox "$root/bin/$command"
done
# The image has no ld.so.cache, so all libraries go beside libc. The loader goes to the path in the program.
add_libraries() {
  # A static program needs none.
  needed=$(ldd "$1" 2>/dev/null) || return 0
  missing=$(echo "$needed" | awk '/=> not found/ { print $1; exit }')
  [ -z "$missing" ] || fail "this machine has no $missing: install the package with that library"
  folder=$(dirname "$(echo "$needed" | awk '$1 ~ /^libc\.so/ { print $3 }')")
  echo "$needed" | awk -v folder="$folder" '$2 == "=>" && $1 !~ /^\// { print $3, folder "/" $1 } $1 ~ /^\// { print $1, $1 }' |
    while read -r library place; do
      mkdir -p "$root${place%/*}"
      [ -e "$root$place" ] || cp -L "$library" "$root$place"
    done
}
add_libraries "$root/shoal/node_modules/.bin/node.v24"

# Add the network tools that the overlay network needs. Those of busybox can do too little.
mkdir -p "$root/usr/sbin"
add_tool() {
  path=$(PATH=$PATH:/usr/sbin:/sbin command -v "$1") || fail "this machine has no $1: install the packages iproute2, nftables, iptables, ethtool and wireguard-tools"
  cp -L "$path" "$root/usr/sbin/$1"
  add_libraries "$path"
}
for tool in ip bridge nft xtables-nft-multi xtables-legacy-multi ethtool wg; do add_tool "$tool"; done
# Only hosts whose kernel has no WireGuard need this one.
if command -v wireguard-go >/dev/null; then add_tool wireguard-go; fi
for flavour in nft legacy; do ln -s "xtables-$flavour-multi" "$root/usr/sbin/iptables-$flavour"; done
ln -s xtables-nft-multi "$root/usr/sbin/iptables"
extensions=$(dirname "$(find /usr/lib* -name libxt_comment.so 2>/dev/null | head -n 1)")
mkdir -p "$root$extensions"
# iptables cannot list a table whose rules need an extension that it lacks, and those may be anybody's rules.
cp -P "$extensions"/libxt_*.so "$extensions"/libipt_*.so "$root$extensions/"

echo 'root:x:0:0:root:/:/bin/sh' >"$root/etc/passwd"

tag=shoal:$version
tar -c -C "$root" . | docker import \
  --change 'ENTRYPOINT ["/usr/local/bin/shoal"]' \
  --change 'CMD ["agent"]' \
  --change 'ENV PATH=/usr/local/bin:/usr/sbin:/bin' \
  --change "LABEL org.opencontainers.image.version=$version org.opencontainers.image.revision=$build" \
  - "$tag" >/dev/null
echo "$tag: $(docker image inspect --format '{{.Size}}' "$tag" | awk '{ printf "%.0f MB", $1 / 1e6 }')"
