# a release that crashes
app 'command: [sh, -c, "${COMMAND:-exec /wait}"]'
does '$COMPOSE up -d'
prints 'COMMAND="exit 3" $COMPOSE up -d >&2'
