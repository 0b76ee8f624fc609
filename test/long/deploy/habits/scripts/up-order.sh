# two versions of a worker never run together
app 'environment: [RELEASE]'
cat >>compose.yaml <<'YAML'
  scheduler: {image: shoal/web:test, pull_policy: never, environment: [RELEASE], ports: ['$PORT:80']}
YAML
does '$COMPOSE up -d'
does 'RELEASE=2 $COMPOSE up -d'
