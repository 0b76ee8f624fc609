# A volume with a standby. make.ts deploys it on bee first, and then lets ant keep the copy.
services:
  db:
    image: vault:1
    working_dir: /
    command: ["sh", "-c", "while :; do sleep 1; done"]
    stop_grace_period: 1s
    volumes: ["data:/data"]
    deploy: { placement: { constraints: ["node.hostname ${WHERE}"] } }
volumes:
  data:
    x-shoal: { copies: 1, every: 5s }
