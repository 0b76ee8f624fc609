# `cp` copies files and folders in both directions
shop
does '$COMPOSE up -d db'
mkdir -p site/css
seq 100000 >site/css/main.css
prints '$COMPOSE cp site db:/data && $COMPOSE cp site/. db:/data/flat && $COMPOSE cp site/css/main.css db:/tmp/one'
prints '$COMPOSE exec -T db sh -c "find /data /tmp -type f | sort | xargs md5sum"'
prints '$COMPOSE cp db:/data/site back && diff -r site back'
prints '$COMPOSE cp db:/tmp/one - | tar -xO | md5sum'
fails '$COMPOSE cp db:/typo .'
fails '$COMPOSE cp site web:/tmp'
does '$COMPOSE stop db'
prints '$COMPOSE cp site/css/main.css db:/data/copied'
prints '$COMPOSE run -T --no-deps --entrypoint sh db -c "cat >/data/piped" <site/css/main.css'
does '$COMPOSE start db'
prints '$COMPOSE exec -T db md5sum /data/piped'
