# make.ts deploys this file as a stack that it stops, and as one that expires.
services:
  app:
    image: app:${TAG}
    working_dir: /
    command: ["sh", "-c", "while :; do sleep 1; done"]
    stop_grace_period: 1s
    volumes: ["data:/data"]
    deploy: { placement: { constraints: [node.hostname == ant] } }
volumes: { data: }
