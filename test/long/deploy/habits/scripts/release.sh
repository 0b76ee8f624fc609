# "build, migrate, up" migrates with the new code while the old one runs
printf 'FROM shoal/busybox:test\nCOPY code /\n' >Dockerfile
echo 'services: {app: {build: ., volumes: [data:/data]}}
volumes: {data: {}}' >compose.yaml
echo one >code
does '$COMPOSE up -d'
echo two >code
does '$COMPOSE build'
does '$COMPOSE run --rm app cp /code /data/schema'
prints '$COMPOSE exec -T app cat /code /data/schema'
does '$COMPOSE up -d # after the migration'
prints '$COMPOSE exec -T app cat /code'
echo three >code
prints '$COMPOSE run --rm --build app cat /code | tail -n 1'
