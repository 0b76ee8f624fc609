# after `rm`, only `up` brings a service back, with empty anonymous volumes
app 'volumes: [/volumes/data]'
does '$COMPOSE up -d'
does '$COMPOSE rm -f # while it runs'
does '$COMPOSE rm -sf'
fails '$COMPOSE start'
does '$COMPOSE restart'
does '$COMPOSE up -d'
does '$COMPOSE up -d --force-recreate'
