# a dump passes through `run` into a volume and back, before any `up`
shop
seq 500000 | gzip -1 >dump
prints '$COMPOSE run --rm -T db sh -c "cat >/data/dump; sha256sum </data/dump" <dump'
prints '$COMPOSE run --rm db cat /data/dump | sha256sum'
does '$COMPOSE up -d db'
prints '$COMPOSE exec -T db sha256sum /data/dump'
