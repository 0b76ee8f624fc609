# a dump passes through `exec` in both directions, byte for byte
shop
does '$COMPOSE up -d db'
seq 500000 | gzip -1 >dump
prints '$COMPOSE exec -T db sh -c "cat >/data/dump; sha256sum </data/dump" <dump'
prints '$COMPOSE exec -T db cat /data/dump | sha256sum'
prints 'printf "a\r\nb" | $COMPOSE exec db cat | od -An -tx1'
prints '$COMPOSE exec -T db wc -c </dev/null'
prints '$COMPOSE exec -T db head -c 2 <dump | od -An -tx1'
