# `down -v` deletes the project's volumes, but no external volume or folder
docker volume create "outside-$PROJECT"
mkdir folder
app 'volumes: [own:/own, outside:/outside, ./folder:/folder]'
echo "volumes: {own: {}, outside: {external: true, name: outside-$PROJECT}}" >>compose.yaml
does '$COMPOSE up -d'
$COMPOSE exec -T app touch /own/a /outside/b /folder/c
does '$COMPOSE down -v'
does '$COMPOSE down -v $YES'
does '$COMPOSE up -d # again'
prints '$COMPOSE exec -T app find /own /outside /folder -type f'
does '$COMPOSE down && $COMPOSE down --volumes $YES'
prints 'docker volume ls --quiet --filter name=$PROJECT'
