# a service that exits with 0 has finished, and one with a bind mount runs in each `up`
create sql/001.sql
create seed.sql
app 'depends_on: {schema: {condition: service_completed_successfully}}'
cat >>compose.yaml <<'YAML'
  import: &job {image: shoal/busybox:test, pull_policy: never, command: ['true'], labels: {ends: 'true'}}
  schema: {<<: *job, volumes: [./sql:/sql]}
  seed: {<<: *job, volumes: [./seed.sql:/seed.sql:ro]}
YAML
does '$COMPOSE up -d'
does '$COMPOSE up -d # again'
does 'edit seed.sql'
does '$COMPOSE up -d # after the edit'
does '$COMPOSE up -d import'
does '$COMPOSE stop && $COMPOSE start'
