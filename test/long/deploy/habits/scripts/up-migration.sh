# a service starts only after its migration has succeeded
app 'depends_on: {migrate: {condition: service_completed_successfully}}' 'volumes: [data:/data]'
cat >>compose.yaml <<'YAML'
  migrate:
    image: shoal/busybox:test
    pull_policy: never
    restart: "no"
    command: [sh, -c, 'echo migrated >/data/schema; exit ${CODE:-0}']
    volumes: [data:/data]
volumes:
  data:
YAML
fails 'CODE=3 $COMPOSE up -d'
does 'CODE=0 $COMPOSE up -d'
prints '$COMPOSE exec -T app cat /data/schema'
