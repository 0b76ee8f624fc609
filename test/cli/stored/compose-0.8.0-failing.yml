# Its next version: web crashes on another network, and db is renamed.
x-idle: &idle
  working_dir: /
  command: ["sh", "-c", "while :; do sleep 1; done"]
  stop_grace_period: 1s
  deploy: { placement: { constraints: [node.hostname == ant] } }
services:
  web:
    <<: *idle
    image: shelf:2
    command: ["false"]
    networks: [new]
    deploy:
      placement: { constraints: [node.hostname == ant] }
      update_config: { failure_action: pause }
  store:
    <<: *idle
    image: shelf-db:1
    volumes: ["data:/data"]
  worker:
    <<: *idle
    image: shelf-worker:1
    x-shoal: { autoscale: { max: 3 } }
volumes: { data: }
networks: { new: }
