#!/bin/sh
# Installs the shoal command below ~/.local, on Linux or macOS. It needs no root, edits no profile and installs no agent.
# SHOAL_RELEASES names a mirror of the releases.
#
# Everything is in one function that the last line calls, so half a download runs nothing.
main() {
  set -eu
  # `npm run release` fills in these two lines.
  version=''
  releases=''

  fail() {
    printf 'shoal: %s\n' "$*" >&2
    exit 1
  }
  # Ends with the reason that the last step has written to the file `errors`. A full disk leaves that file empty.
  fail_step() {
    reason=$(sed -n '/./{s/^shoal: //;p;q;}' "$work/errors" 2>/dev/null) || true
    fail "$1 (${reason:-the disk may be full}); nothing was changed"
  }
  has() { command -v "$1" >/dev/null 2>&1; }

  check_machine() {
    [ -n "$version" ] || fail "this get.sh is not from a release: use the one that \`npm run release\` makes"
    case $releases in
      https://?*) ;;
      *) fail 'set SHOAL_RELEASES to the address of the releases, beginning with https://' ;;
    esac
    case ${HOME:-} in
      /*) ;;
      *) fail 'set HOME to the full path of your home folder' ;;
    esac
    if [ -e /opt/shoal/current ]; then
      fail "this machine is a shoal host: install the new version on your laptop, and run \`shoal host upgrade --all\` there"
    fi
    for tool in curl tar gzip; do
      has $tool || fail "this machine has no $tool: install it, and run this again"
    done
    has sha256sum || has shasum || fail 'this machine has no sha256sum or shasum: install one, and run this again'
  }

  # Sets `target` to the last part of the package's name.
  choose_package() {
    system=$(uname -s)
    if [ "$system" = Linux ] && ldd --version 2>&1 | grep -q musl; then system='Linux with musl'; fi
    machine="$system on $(uname -m)"
    case $machine in
      'Linux on x86_64') target=linux-x64 ;;
      'Linux on aarch64' | 'Linux on arm64') target=linux-arm64 ;;
      'Darwin on x86_64') target=darwin-x64 ;;
      'Darwin on arm64') target=darwin-arm64 ;;
      MINGW* | MSYS* | CYGWIN*) fail 'on Windows, run this in WSL' ;;
      *)
        target=any
        major=$(node --version 2>/dev/null | sed -n 's/^v\([0-9]*\).*/\1/p')
        [ "${major:-0}" -ge 26 ] ||
          fail "no package includes Node.js for $machine: install Node.js 26 or later, and run this again"
        ;;
    esac
  }

  download() {
    url=${releases%/}/download/v$version/$1
    file=$work/$1
    # curl from snap may not write below ~/.local, so it only gets pipes. A failure at either end removes the file.
    (
      {
        { curl --fail --silent --show-error --location --globoff --proto '=https' --retry 2 --connect-timeout 15 \
          --speed-time 30 --netrc-optional "$url" 3>&- || rm -f "$file"; } | cat >&3 || rm -f "$file"
      } 2>&1 | cat >"$work/errors"
    ) 2>/dev/null 3>"$work/$1" || true
    # A mirror's address may contain a login, which the message leaves out.
    [ -f "$file" ] ||
      fail_step "cannot download $(printf '%s\n' "$url" | sed 's|//[^/]*@|//|') to $programs"
  }

  checksum() { if has sha256sum; then sha256sum; else shasum -a 256; fi; }

  # Leaves a program that has started once in `$work/package`.
  fetch_program() {
    name=shoal-$version-$target.tgz
    if [ -t 2 ]; then echo "downloading $name" >&2; fi
    download "$name.sha256"
    download "$name"
    [ "$(checksum <"$work/$name" | cut -c 1-64)" = "$(cut -c 1-64 "$work/$name.sha256")" ] ||
      fail "$name does not match its checksum: run this again; nothing was changed"
    (cd "$work" && tar -xzf "$name") 2>"$work/errors" || fail_step "cannot unpack $name to $programs"
    started=$(NODE_COMPILE_CACHE='' "$work/package/cli/shoal" --version 2>"$work/errors" </dev/null) ||
      fail_step "$name does not start on this machine"
    case $started in
      "shoal $version" | "shoal $version "*) ;;
      *) fail "$name contains another version ($started): check the address of the releases; nothing was changed" ;;
    esac
  }

  # The link changes last and in one step, so a failure leaves the previous version.
  switch_link() {
    folder=$programs/v$version-${work##*.}
    { mv "$work/package" "$folder" && ln -s "$folder/cli/shoal" "$new_link" && mv -f "$new_link" "$link"; } 2>"$work/errors" || {
      rm -rf "$folder"
      fail_step "cannot write $link"
    }
  }

  # The previous version stays, since a command that still runs may load further parts of it.
  remove_unused() {
    for old in "$programs"/v*; do
      case $old/cli/shoal in
        "$previous" | "$folder/cli/shoal" | "$(readlink "$link")") ;;
        *) rm -rf "$old" ;;
      esac
    done
    # A run that was killed has left its download.
    find "$programs" -maxdepth 1 -name '.new.*' -mtime +0 -exec rm -rf {} +
  }

  report() {
    echo "shoal $version is in ~/.local/bin"
    case $previous in
      '' | "$programs"/*) ;;
      *) echo "note: it replaces the link to $previous" ;;
    esac
    advice="run \`export PATH=\"\$HOME/.local/bin:\$PATH\"\`, and add that line to your shell's profile"
    if ! has shoal; then
      echo "note: that folder is not in your PATH: $advice"
    elif [ "$(readlink "$(command -v shoal)")" != "$(readlink "$link")" ]; then
      echo "note: your PATH leads to another shoal, $(command -v shoal): $advice"
    fi
    has ssh || echo 'note: shoal reaches your servers with ssh, which this machine lacks: install the OpenSSH client'
  }

  [ $# = 0 ] || fail 'get.sh takes no arguments: for another version, use the get.sh of that release'
  releases=${SHOAL_RELEASES:-$releases}
  check_machine
  choose_package
  programs=${HOME%/}/.local/lib/shoal
  link=${HOME%/}/.local/bin/shoal
  new_link=$link.new.$$
  previous=$(readlink "$link") || true
  if [ -d "$link" ] || { [ -e "$link" ] && [ -z "$previous" ]; }; then
    fail "$link was not installed by get.sh: move it away, and run this again"
  fi
  work=$({ mkdir -p "$programs" "${link%/*}" && mktemp -d "$programs/.new.XXXXXX"; } 2>/dev/null) ||
    fail "cannot write to $HOME/.local: check its owner and the free disk space"
  trap 'rm -rf "$work" "$new_link"' EXIT
  trap 'exit 1' HUP INT TERM
  fetch_program
  switch_link
  remove_unused 2>/dev/null || true
  report
}

{ main "$@"; }
