# `logs` prints what the services have written
app "command: [sh, -c, 'seq 3; exec /wait']"
cat >>compose.yaml <<'YAML'
  noisy:
    image: shoal/busybox:test
    pull_policy: never
    command: [sh, -c, 'echo warning >&2; exec /wait']
YAML
prints '$COMPOSE logs # before the first up'
does '$COMPOSE up -d'
await '[ "$($COMPOSE logs 2>&1 | grep -c -e " 3$" -e " warning$")" = 2 ]'
prints '$COMPOSE logs --no-log-prefix app'
prints '$COMPOSE logs --no-log-prefix --tail=1 app'
prints '$COMPOSE logs --no-log-prefix -n all --since 1h | sort'
prints '$COMPOSE logs noisy | grep -c "noisy.*warning"'
prints '$COMPOSE logs -t --no-log-prefix app | grep -cE "^[0-9]{4}-[0-9-]{5}T[0-9:]{8}"'
prints 'interrupt 3 $COMPOSE logs -f --no-log-prefix app; echo $?'
does '$COMPOSE stop'
prints '$COMPOSE logs --no-log-prefix app # after stop'
fails '$COMPOSE logs typo'
