# The sample service of `npm start`. Change this file and deploy it again: shoal replaces only what changed.
name: demo
services:
  web: &server
    # `npm start` makes this image from the Node of this machine. The process engine needs no image.
    image: shoal-demo:latest
    working_dir: ${SHOAL_DEMO_DIR:-/demo}
    command: [node, server.mjs]
    ports:
      - name: http
        target: 8080
        mode: host
    healthcheck:
      test: [CMD, node, server.mjs, check]
      interval: 2s
      timeout: 2s
      retries: 2
    stop_grace_period: 2s
    deploy:
      replicas: 3

  # Counts its visits in a volume, so that the count outlives its containers.
  counter:
    <<: *server
    command: [node, server.mjs, count]
    # `npm start` picks a free port, so that the counter keeps its address when it restarts.
    ports: [{name: http, target: 8080, published: "${SHOAL_DEMO_PORT:-0}", mode: host}]
    volumes: ["visits:/visits"]
    # Otherwise it would count shoal's own requests too.
    x-shoal: {watch_requests: false}
    deploy:
      replicas: 1

volumes:
  visits:
