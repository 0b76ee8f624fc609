# `up` builds again only with `--build`, and a failed build changes nothing
printf 'FROM shoal/busybox:test\nCOPY code /\n' >Dockerfile
echo 'services: {app: {build: .}}' >compose.yaml
echo one >code
does '$COMPOSE build --no-cache app && $COMPOSE up -d'
echo two >code
does '$COMPOSE up -d'
does '$COMPOSE up -d --build'
prints '$COMPOSE exec -T app cat /code'
rm code
fails '$COMPOSE build'
fails '$COMPOSE up -d --build # without the code'
