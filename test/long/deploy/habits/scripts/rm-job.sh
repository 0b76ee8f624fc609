# `rm` removes a finished job, which then runs again
app 'depends_on: {schema: {condition: service_completed_successfully}}' 'volumes: [/volumes/data]'
cat >>compose.yaml <<'YAML'
  schema: {image: shoal/busybox:test, pull_policy: never, command: ['true'], labels: {ends: 'true'}}
YAML
does '$COMPOSE up -d'
does '$COMPOSE rm -f'
prints '$COMPOSE ps -a --format json | states'
does '$COMPOSE up -d'
does '$COMPOSE rm -sf'
does '$COMPOSE up -d'
does '$COMPOSE rm -sf && $COMPOSE run --rm app true'
