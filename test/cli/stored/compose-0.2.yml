# Services with the kinds of data that release 0.2 added. make.ts writes the files that this one names.
services:
  db:
    image: db:1
    working_dir: /
    command: ["sh", "-c", "while :; do sleep 1; done"]
    stop_grace_period: 1s
    volumes: ["data:/data", "./conf.d:/etc/conf.d:ro"]
    secrets: [password, { source: token, mode: 0o400 }]
    configs: [greeting]
    networks: { back: { aliases: [database] } }
    deploy: { placement: { constraints: [node.hostname == ant] } }
  site:
    image: site:1
    working_dir: /
    command: ["sh", "-c", "while :; do sleep 1; done"]
    environment: { TASK: "{{.Task.Slot}}" }
    stop_grace_period: 1s
    depends_on: [db]
    networks: [back, shared]
    deploy:
      replicas: 2
      placement: { max_replicas_per_node: 1, preferences: [{ spread: node.labels.rack }] }
      update_config: { parallelism: 2, order: stop-first, failure_action: rollback, monitor: 1s }
      rollback_config: { parallelism: 1 }
  migrate:
    image: migrate:1
    working_dir: /
    command: ["sh", "-c", "exit 0"]
    deploy: { mode: replicated-job, placement: { constraints: [node.hostname == ant] } }
volumes: { data: }
networks:
  back:
  shared: { external: true }
secrets:
  password: { external: true }
  token: { file: ./token.txt }
configs:
  greeting: { external: true }
