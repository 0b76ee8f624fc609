# scripts ask `ps` and `ls` what runs
shop
prints '$COMPOSE ps -q # before the first up'
does '$COMPOSE up -d web'
prints '$COMPOSE ps --services | sort'
prints '$COMPOSE ps -q | wc -l'
prints 'docker inspect --format "{{.State.Running}}" $($COMPOSE ps -q web)'
prints '$COMPOSE ps -q worker'
prints '$COMPOSE ls | grep -c "^$PROJECT "'
does '$COMPOSE stop web'
prints '$COMPOSE ps --services'
prints '$COMPOSE ps -q web'
prints '$COMPOSE ps -a --services | sort'
fails '$COMPOSE ps typo'
