# `run` starts the dependencies of its service, but not the service
shop
does '$COMPOSE run --rm --no-deps web true'
does '$COMPOSE run --rm web lookup db'
does '$COMPOSE stop && $COMPOSE run --rm web true'
does 'DB_RELEASE=2 $COMPOSE run --rm web true'
prints '$COMPOSE run worker true && $COMPOSE ps -a -q worker | wc -l'
