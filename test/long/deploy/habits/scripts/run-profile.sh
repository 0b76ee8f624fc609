# `run` takes a tool of an inactive profile, which seeds the volume of a running service
app 'volumes: [data:/data]'
cat >>compose.yaml <<'YAML'
  seed:
    image: shoal/busybox:test
    pull_policy: never
    profiles: [tools]
    restart: always
    command: [sh, -c, 'echo seeded >>/data/rows']
    volumes: [data:/data]
volumes:
  data:
YAML
does '$COMPOSE up -d'
does '$COMPOSE run --rm seed'
does '$COMPOSE run --rm seed # again'
prints '$COMPOSE exec -T app cat /data/rows'
