version: "3.8"
services:
  web:
    image: $WEB
    ports: ["8090:80"]
    networks: [front]
    configs: [{ source: page, target: /www/index.html }]
    secrets: [token]
    deploy: { replicas: 2, update_config: { parallelism: 0, monitor: 100ms } }
  client:
    image: $WEB
    networks: [front, shared]
    deploy: { placement: { constraints: [node.hostname==h1] } }
networks:
  front:
  shared: { external: true }
configs:
  page: { file: $PWD/page }
secrets:
  token: { external: true }
