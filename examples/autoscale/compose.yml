services:
  web:
    image: python:3.15-slim
    command: [python3, /app/server.py]
    configs:
      - {source: server, target: /app/server.py}
    ports: ["8080:8000"]
    deploy:
      # the minimum
      replicas: 1
      resources:
        # A low limit lets you try this on small hosts. The target is 60 % of it.
        limits: {cpus: "0.1"}
    x-shoal:
      check: 8000/health
      autoscale: {max: 4}

configs:
  server:
    file: ./server.py
