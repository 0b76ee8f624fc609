#!/bin/sh
# Fetches the two libraries from Debian 12 into a folder, by default this one. It needs apt, but no root.
set -eu

VERSION=12.2.0-14cross1
folder=$(cd "${1:-$(dirname "$0")}" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

# Arguments: the processor in the words of Node.js and of Debian, and the checksum of Debian's package.
fetch() {
  apt-get -qq -o APT::Sandbox::User=root download "libatomic1-$2-cross=$VERSION"
  file=libatomic1-$2-cross_${VERSION}_all.deb
  echo "$3  $file" | sha256sum --check --quiet
  dpkg-deb --extract "$file" "$1"
  cp "$1"/usr/*/lib/libatomic.so.1 "$folder/$1.so"
}

fetch x64 amd64 f27d207736a491041b4a5815e326eb0d7066a4b84742504656f40b18f5833cbc
fetch arm64 arm64 15c1baededd89ad388f6ea527aa25140364b2867332e3e815d67cba09d179bf6
