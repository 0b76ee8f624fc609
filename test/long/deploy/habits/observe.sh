# Plays the script $1 in an empty folder that is named after it, with the program $COMPOSE.
# Standard output gets a line for each observed command, with tabs between its verb, the command and what a user sees of it.
# Standard error gets everything that the commands print. A line that fails outside `does`, `prints` and `fails` ends the script.
set -eu -o pipefail
exec 3>&1 1>&2

PROJECT=${PWD##*/}
notes=$(mktemp -d "$PWD.XXXX")
touch "$notes/before"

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

# Lists the running containers of this project with their services. A second project has a digit after the name.
containers() {
  local labels='{{.Label "shoal.service"}}{{.Label "com.docker.compose.project"}}_{{.Label "com.docker.compose.service"}}'
  docker ps --format "$labels {{.ID}}" | sed -nE "s/_ / /; s/^$PROJECT(_|([0-9]_))/\2/p" | while read -r service id; do
    echo "$service $id $(docker inspect --format '{{.State.StartedAt}}' "$id")"
  done
}

# Names the running services, each replica once. One that has started since the last call is `new`.
running() {
  containers >"$notes/now"
  local names
  names=$(while read -r service rest; do
    if grep -qF "$rest" "$notes/before"; then echo "$service"; else echo "$service (new)"; fi
  done <"$notes/now" | sort | paste -sd, | sed 's/,/, /g')
  mv "$notes/now" "$notes/before"
  echo "${names:-nothing} running"
}

play() {
  echo "\$ $1"
  code=0
  (eval "$1") >"$notes/out" 2>"$notes/err" </dev/null 3>&- || code=$?
  head -c 2000 "$notes/out" "$notes/err" --quiet
}

# A command that changes the project: its exit code, and what runs afterwards.
does() {
  play "$1"
  printf 'does\t%s\texit %s; %s\n' "$1" "$code" "$(running)" >&3
}

# A command whose output is payload: its exit code, and its standard output with `|` between the lines.
prints() {
  play "$1"
  printf 'prints\t%s\texit %s; %s\n' "$1" "$code" "$(paste -sd'|' "$notes/out")" >&3
}

# A command that Compose fails: its exit code, whether standard error says why, and what runs afterwards.
fails() {
  play "$1"
  local why=silent
  [ ! -s "$notes/err" ] || why=explained
  printf 'fails\t%s\texit %s, %s; %s\n' "$1" "$code" "$why" "$(running)" >&3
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
