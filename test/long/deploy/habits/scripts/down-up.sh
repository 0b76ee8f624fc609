# data survives `down && up`, and `down` may be repeated
shop
does '$COMPOSE down # before the first up'
does '$COMPOSE up -d web'
$COMPOSE exec -T db sh -c 'echo order >/data/orders'
does '$COMPOSE down && $COMPOSE up -d db'
prints '$COMPOSE exec -T db cat /data/orders'
does '$COMPOSE down'
does '$COMPOSE down --remove-orphans'
