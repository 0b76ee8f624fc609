# Plays the script $1 in an empty folder that is named after it, with the program $COMPOSE.
# Standard output gets what a user sees of each observed command, as lines with tabs that steps.ts reads.
# Standard error gets everything that the commands print. A line that fails outside the verbs ends the script.
set -eu -o pipefail
exec 3>&1 1>&2

PROJECT=${PWD##*/}
notes=$(mktemp -d "$PWD.XXXX")

# Docker's events also show the containers that have started and ended between two looks.
service_in() { echo "{{with index $1 \"shoal.service\"}}{{.}}{{else}}{{index $1 \"com.docker.compose.project\"}}_{{index $1 \"com.docker.compose.service\"}}{{end}}"; }
one_off='{{index .Actor.Attributes "com.docker.compose.oneoff"}}{{if index .Actor.Attributes "shoal.run"}}True{{end}}'
touch "$notes/events"
docker events --since "$(date +%s)" --filter event=start --filter event=die \
  --format "$(service_in .Actor.Attributes) {{.Action}} {{.Actor.ID}} $one_off" >>"$notes/events" 2>&- 3>&- &
trap "kill $!" EXIT
exec 4<"$notes/events"

# Most scripts use this project. Each service logs that it is up, and has the variable RELEASE.
shop() {
  cat >compose.yaml <<'YAML'
x-box: &box
  image: shoal/busybox:test
  pull_policy: never
  command: [sh, -c, 'echo "$$NAME is up"; exec /wait']
services:
  db:
    <<: *box
    environment: {NAME: db, RELEASE: '${DB_RELEASE:-1}'}
    volumes: [data:/data]
  web:
    <<: *box
    environment: {NAME: web, RELEASE: '${RELEASE:-1}'}
    depends_on: [db]
  worker:
    <<: *box
    environment: {NAME: worker, RELEASE: '${RELEASE:-1}'}
  mail:
    <<: *box
    environment: {NAME: mail}
    profiles: [debug]
volumes:
  data:
YAML
}

# Writes a project with the one service `app`. Each argument is a further line of that service.
app() {
  printf 'services:\n  app:\n    image: shoal/busybox:test\n    pull_policy: never\n' >compose.yaml
  printf '    %s\n' "$@" >>compose.yaml
}

create() { mkdir -p "$(dirname "$1")" && echo first >"$1"; }
# Changes a file in place, or puts a new file in its place as git and many editors do.
edit() { echo more >>"$1"; }
replace() { sed -i '$a more' "$1"; }

# Reads the output of `ps --format json`, and prints the service and the state of each container.
states() {
  local line
  while read -r line; do
    grep -oE '"(Service|State)":"[^"]*"' <<<"$line" | sort | cut -d'"' -f4 | paste -sd' '
  done | sort
}

report() {
  local IFS=$'\t'
  printf '%s\n' "$*" >&3
}

# Keeps the lines that begin with a service of this project. A second project has a digit after the name.
of_project() { sed -nE "s/^$PROJECT(_|([0-9]_))/\2/p"; }

# Lists the running containers with their services. A container that ends by itself has the label `ends`.
containers() {
  local service='{{.Label "shoal.service"}}{{.Label "com.docker.compose.project"}}_{{.Label "com.docker.compose.service"}}'
  docker ps --format "$service {{.ID}} {{.Label \"ends\"}}" | sed 's/_ / /' | of_project
}

# Reports what the container $2 of the service $1 sees. /project/PATH mounts PATH, and each look leaves a mark in /volumes/*.
look_inside() {
  local root path
  root=/proc/$(docker inspect --format '{{.State.Pid}}' "$2")/root
  [ -d "$root/bin" ] || report fact "$1" files unreadable
  for path in "$root"/project/*; do
    [ -e "$path" ] || continue
    if diff -r "$path" "${path##*/}" >/dev/null; then report fact "$1" files current; else report fact "$1" files outdated; fi
  done
  for path in "$root"/volumes/*; do
    [ -e "$path" ] || continue
    if [ -e "$path/mark" ]; then report fact "$1" volume kept; else report fact "$1" volume empty; fi
    : >"$path/mark"
  done
}

# Reports what runs once the jobs have ended, and what has started and ended since the last look.
look() {
  local service id action is_one_off
  await 'containers >"$notes/now"; ! grep -q " true$" "$notes/now"'
  while read -r service id; do
    report fact "$service" running yes
    if grep -qsE '/(project|volumes)/' compose.yaml; then look_inside "$service" "$id"; fi
  done <"$notes/now"
  of_project <&4 | while read -r service action id is_one_off; do
    [ "$is_one_off" = True ] || report event "$service" "$action" "$id"
  done
}

play() {
  echo "\$ $2"
  local code=0
  (eval "$2") >"$notes/out" 2>"$notes/err" </dev/null 3>&- || code=$?
  head -c 2000 "$notes/out" "$notes/err" --quiet
  report step "$1" "$2" "$([ ! -e compose.yaml ] || base64 -w0 compose.yaml)"
  report fact '' exit "$code"
}

# A command that changes the project: its exit code, and what has become of the containers.
does() {
  play does "$1"
  look
}

# A command whose output is payload: its exit code, and its standard output with `|` between the lines.
prints() {
  play prints "$1"
  report fact '' output "$(paste -sd'|' "$notes/out")"
}

# A command that has payload and may change the project.
shows() {
  prints "$1"
  look
}

# A command that Compose fails: as `does`, and whether standard error says why.
fails() {
  play fails "$1"
  [ ! -s "$notes/err" ] || report fact '' explained yes
  look
}

# Repeats a command until it succeeds. The limit of the whole script ends the wait.
await() {
  until eval "$1"; do sleep 0.5; done
}

# Runs a command until it has printed the text $1, and then presses Ctrl-C.
interrupt() {
  local text=$1
  shift
  env --default-signal=INT "$@" >"$notes/followed" &
  local pid=$!
  await 'grep -qs "$text" "$notes/followed" || ! kill -0 $pid'
  kill -INT $pid
  wait $pid
}

# Moves the tag $IMAGE in the registry to an image whose /release holds $1. The push uses another name of the registry,
# so the host's own tag stays where it is.
IMAGE=127.0.0.1:$REGISTRY_PORT/$PROJECT
publish() {
  local name=localhost:$REGISTRY_PORT/$PROJECT
  mkdir -p "$notes/image"
  echo "$1" >"$notes/image/release"
  printf 'FROM shoal/busybox:test\nCOPY release /\n' >"$notes/image/Dockerfile"
  docker build --quiet --tag "$name" "$notes/image"
  docker push --quiet "$name"
  docker rmi "$name"
}

. "$1"
