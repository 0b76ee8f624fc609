# a variable that the running containers got is no longer set
app 'environment: {TOKEN: "${TOKEN:-}"}'
does 'TOKEN=1 $COMPOSE up -d'
does '$COMPOSE up -d # without the variable'
does 'TOKEN= $COMPOSE up -d --force-recreate'
