# `config` checks and merges the local files
shop
prints '$COMPOSE config -q'
prints '$COMPOSE config --services | sort'
prints '$COMPOSE --profile "*" config --services | sort'
prints 'RELEASE=7 $COMPOSE config >merged.yaml && $COMPOSE -f merged.yaml run --rm worker env | grep ^RELEASE='
echo 'services: {web: {imgae: typo}}' >compose.override.yaml
fails '$COMPOSE config -q # with a misspelled key'
