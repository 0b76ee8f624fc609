#!/bin/bash
# The GitHub Action of action.yml: installs the version of its own tag, and lets the job's later steps reach the hosts.
set -euo pipefail

fail() {
  echo "::error::shoal: $*"
  exit 1
}
# A secret that was pasted on Windows has carriage returns, and one from GitHub lacks its last line break.
lines_of() { printf '%s\n' "$1" | tr -d '\r'; }

# GitHub does not enforce `required`, and a missing secret is an empty text.
check_inputs() {
  [[ $INPUT_HOSTS = *[![:space:]]* ]] || fail 'the input hosts is empty: list addresses such as ssh://shoal@h1'
  [[ $INPUT_KEY = *[![:space:]]* ]] ||
    fail "the input key is empty: check the secret's name; pull requests from forks get no secrets"
  command -v ssh-agent >/dev/null || fail 'this runner has no ssh-agent: install the OpenSSH client'
  lines_of "$INPUT_KNOWN_HOSTS" | ssh-keygen -l -f - >/dev/null 2>&1 ||
    fail "the input known-hosts has no host key: give it the output of \`ssh-keyscan\` for your hosts"
}

# Each job has its own copy, so jobs that share a runner keep their versions.
install_command() {
  local version folder
  version=$(sed -n 's/^  "version": "\(.*\)",$/\1/p' "$GITHUB_ACTION_PATH/package.json")
  folder=$(mktemp -d "$RUNNER_TEMP/shoal.XXXXXX")
  # On GitHub Enterprise Server the default names that server, so the job has to set SHOAL_RELEASES.
  export SHOAL_RELEASES=${SHOAL_RELEASES:-$ACTION_RELEASES}
  curl --fail --silent --show-error --location --globoff --proto '=https' --retry 2 --connect-timeout 15 --speed-time 30 \
    --netrc-optional "${SHOAL_RELEASES%/}/download/v$version/get.sh" | cat >"$folder/get.sh" ||
    fail "cannot download the release $version: check that \`uses\` names the tag of a published release, or set SHOAL_RELEASES"
  PATH=$folder/.local/bin:$PATH
  HOME=$folder sh "$folder/get.sh" >/dev/null
  echo "$folder/.local/bin" >>"$GITHUB_PATH"
  shoal --version
}

# The key is never written to a file. After a job, the runner empties RUNNER_TEMP, and ends the processes that it recognizes by their
# environment. An ssh agent hides that, so it gets a command that waits, and ends within ten seconds of it.
load_key() {
  local socket agent=(ssh-agent)
  socket=$(mktemp -d "$RUNNER_TEMP/ssh.XXXXXX")/agent
  # The path of a socket cannot be longer.
  if [ ${#socket} -le 100 ]; then agent+=(-a "$socket"); fi
  # No job lasts longer than these five days.
  local waiting="echo \"\$SSH_AGENT_PID \$SSH_AUTH_SOCK\"; exec sleep 432000"
  read -r SSH_AGENT_PID SSH_AUTH_SOCK < <(exec "${agent[@]}" sh -c "$waiting" </dev/null 2>/dev/null) ||
    fail "cannot start ssh-agent: check that $RUNNER_TEMP can hold a socket"
  export SSH_AGENT_PID SSH_AUTH_SOCK
  trap '[ $? = 0 ] || kill "$SSH_AGENT_PID"' EXIT
  lines_of "$INPUT_KEY" | SSH_ASKPASS_REQUIRE=force SSH_ASKPASS=false ssh-add - 2>/dev/null ||
    fail 'the input key is not a private SSH key without a passphrase: store the whole file, with its first and last line'
  printf 'SSH_AUTH_SOCK=%s\nSSH_AGENT_PID=%s\n' "$SSH_AUTH_SOCK" "$SSH_AGENT_PID" >>"$GITHUB_ENV"
}

# ssh is asked for the file, since in a container's job it does not look in HOME.
trust_hosts() {
  local file
  file=$(ssh -G -T localhost | sed -n 's/^userknownhostsfile \([^ ]*\).*/\1/p')
  file=${file/#\~/$HOME}
  (umask 077 && mkdir -p "${file%/*}")
  lines_of $'\n'"$INPUT_KNOWN_HOSTS" >>"$file"
}

export -n INPUT_KEY
check_inputs
install_command
load_key
trust_hosts
read -r -a hosts <<<"${INPUT_HOSTS//[$',\r\n']/ }"
shoal context add -- "${hosts[@]}" ||
  fail 'cannot use the hosts: check the inputs, and that known-hosts names each host in the same way as hosts does'
