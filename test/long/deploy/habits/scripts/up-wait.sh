# `up --wait` returns when the service is healthy, and fails if it is not in time
app "command: [sh, -c, '(sleep \${DELAY:-2}; echo ready >/tmp/ready) & exec /wait']" \
  'healthcheck: {test: cat /tmp/ready, interval: 1s, retries: 600}'
does '$COMPOSE up --wait'
prints '$COMPOSE exec -T app cat /tmp/ready'
does '$COMPOSE down'
prints 'DELAY=600 $COMPOSE up --wait --wait-timeout 2 >&2; echo $?'
