# `restart` starts services anew, and applies no change of the file
shop
does '$COMPOSE up -d web'
$COMPOSE exec -T web touch /tmp/scratch
does 'RELEASE=2 $COMPOSE restart web'
prints '$COMPOSE exec -T web env | grep ^RELEASE='
prints '$COMPOSE exec -T web ls /tmp'
does '$COMPOSE stop web && $COMPOSE restart'
fails '$COMPOSE restart typo'
