# A stack that has failed over. make.ts deploys it on eel first, and then lets ant keep the copy.
services:
  db:
    image: till:1
    working_dir: /
    command: ["sh", "-c", "while :; do sleep 1; done"]
    stop_grace_period: 1s
    expose: []
    healthcheck: { test: [CMD, "true"], interval: 1s }
    x-shoal: { unhealthy: keep }
    volumes: ["data:/data"]
    deploy: { placement: { constraints: ["node.hostname ${WHERE}", node.hostname != bee] } }
volumes:
  data:
    x-shoal: { copies: 1, every: 5s }
