# `up --exit-code-from` ends with the code of the tests, and stops the rest
app
cat >>compose.yaml <<'YAML'
  tests: {image: shoal/busybox:test, pull_policy: never, command: [sh, -c, 'exit $CODE'], depends_on: [app]}
YAML
fails 'CODE=3 $COMPOSE up --exit-code-from tests'
does '$COMPOSE down'
does 'CODE=0 $COMPOSE up --abort-on-container-exit'
