# two projects of one file never reach each other
app 'environment: {WHO: "${COMPOSE_PROJECT_NAME}"}'
does '$COMPOSE -p ${PROJECT}2 up -d'
fails '$COMPOSE exec -T app true'
does '$COMPOSE up -d'
prints 'COMPOSE_PROJECT_NAME=${PROJECT}2 $COMPOSE exec -T app env | grep ^WHO='
echo "name: ${PROJECT}2" >>compose.yaml
prints '$COMPOSE exec -T app env | grep ^WHO='
echo "COMPOSE_PROJECT_NAME=$PROJECT" >.env
does '$COMPOSE down'
prints 'cd / && $COMPOSE -p ${PROJECT}2 ps --services'
does 'cd / && $COMPOSE -p ${PROJECT}2 down'
