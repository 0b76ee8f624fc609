# `up --scale` holds until the next `up`
shop
does '$COMPOSE up -d --scale db=2 db'
prints '$COMPOSE exec -T db sh -c "echo first | tee /tmp/mark /data/mark"'
prints '$COMPOSE exec -T --index 1 db cat /tmp/mark'
prints '$COMPOSE exec -T --index 2 db ls /tmp'
prints '$COMPOSE exec -T --index 2 db ls /data'
fails '$COMPOSE exec -T --index 3 db true'
does '$COMPOSE up -d db'
does '$COMPOSE up -d --scale db=0 db'
