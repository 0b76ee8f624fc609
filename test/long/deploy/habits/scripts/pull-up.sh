# `pull && up -d` runs what the tag means now
echo "services: {app: {image: '$IMAGE'}}" >compose.yaml
fails '$COMPOSE pull'
publish one
does '$COMPOSE pull && $COMPOSE up -d'
does '$COMPOSE pull && $COMPOSE up -d # again'
publish two
does '$COMPOSE pull -q app'
does '$COMPOSE up -d'
prints '$COMPOSE exec -T app cat /release'
