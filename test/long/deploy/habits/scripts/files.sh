# the files are found in parent folders, by -f and by COMPOSE_FILE
fails '$COMPOSE up -d # without a file'
for name in base override live; do
  echo "services: {$name: {image: shoal/busybox:test, pull_policy: never}, app: {image: shoal/busybox:test, pull_policy: never, environment: {FROM: $name}}}" >$name.yml
done
mv base.yml docker-compose.yml
mv override.yml docker-compose.override.yml
mkdir src
prints '$COMPOSE config --services | sort'
prints '$COMPOSE -f docker-compose.yml --file=live.yml config --services | sort'
prints 'COMPOSE_FILE=live.yml:docker-compose.yml $COMPOSE config --services | sort'
prints 'COMPOSE_FILE=typo.yml $COMPOSE -f - config --services <live.yml | sort'
does 'cd src && $COMPOSE up -d app'
prints 'cd / && $COMPOSE -f $OLDPWD/live.yml exec -T app env | grep ^FROM='
does '$COMPOSE -f - up -d app <live.yml'
prints '$COMPOSE exec -T app env | grep ^FROM='
fails '$COMPOSE -f typo.yml up -d'
