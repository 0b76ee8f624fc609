# `stop` and `start` take services or the project, and may be repeated
shop
does '$COMPOSE stop # before the first up'
fails '$COMPOSE start # before the first up'
does '$COMPOSE up -d'
$COMPOSE exec -T db sh -c 'echo order >/data/orders'
does '$COMPOSE stop db'
does '$COMPOSE stop'
does '$COMPOSE stop # again'
does '$COMPOSE start web'
does '$COMPOSE up -d # after stop'
does '$COMPOSE start'
prints '$COMPOSE exec -T db cat /data/orders'
fails '$COMPOSE stop typo'
