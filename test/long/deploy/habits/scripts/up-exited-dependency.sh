# a service never starts if the dependency whose health it awaits has exited
app 'depends_on: {db: {condition: service_healthy}}'
cat >>compose.yaml <<'YAML'
  db: {image: shoal/busybox:test, pull_policy: never, command: ['false'], restart: 'no', labels: {ends: 'true'}}
YAML
fails '$COMPOSE up -d'
