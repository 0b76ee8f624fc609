# The working version of a stack, with container options and replicas that follow the load.
x-idle: &idle
  working_dir: /
  command: ["sh", "-c", "while :; do sleep 1; done"]
  stop_grace_period: 1s
  deploy: { placement: { constraints: [node.hostname == ant] } }
services:
  web:
    <<: *idle
    image: shelf:1
    networks: [old]
  db:
    <<: *idle
    image: shelf-db:1
    volumes: ["data:/data"]
  worker:
    <<: *idle
    image: shelf-worker:1
    x-shoal: { autoscale: { max: 3 } }
volumes: { data: }
networks: { old: }
