# a tag moves, and nobody pulls
echo "services: {db: {image: '$IMAGE'}, web: {image: shoal/busybox:test, pull_policy: never, depends_on: [db]}}" >compose.yaml
publish one
does '$COMPOSE up -d'
publish two
does '$COMPOSE up -d web'
does '$COMPOSE up -d --pull missing'
does '$COMPOSE up -d db'
publish three
does '$COMPOSE up -d --pull always db'
prints '$COMPOSE exec -T db cat /release'
