# a repeated `up -d` replaces only what has changed
shop
does '$COMPOSE up -d'
does '$COMPOSE up --detach'
does 'RELEASE=2 $COMPOSE up -d'
prints '$COMPOSE exec -T web env | grep ^RELEASE='
does 'RELEASE=2 $COMPOSE up -d --force-recreate worker'
does 'RELEASE=2 $COMPOSE up -d'
