# a profile is active by flag, by variable, or by naming its service
shop
does '$COMPOSE up -d mail'
does '$COMPOSE up -d'
prints '$COMPOSE exec -T mail env | grep ^NAME='
does '$COMPOSE stop'
does '$COMPOSE down'
does 'COMPOSE_PROFILES=debug $COMPOSE down'
