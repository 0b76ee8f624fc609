# `up -d --no-deps` neither starts nor updates a dependency
shop
does '$COMPOSE up -d --no-deps web'
does '$COMPOSE up -d web'
does 'DB_RELEASE=2 RELEASE=2 $COMPOSE up -d --no-deps web'
prints '$COMPOSE exec -T db env | grep ^RELEASE='
does '$COMPOSE stop && RELEASE=2 $COMPOSE up -d --no-deps web'
