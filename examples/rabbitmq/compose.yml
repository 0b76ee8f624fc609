name: rabbitmq

services:
  broker:
    image: rabbitmq:4-management
    pull_policy: missing
    environment:
      RABBITMQ_DEFAULT_USER: app
      RABBITMQ_DEFAULT_PASS: ${RABBITMQ_PASSWORD:-example}
    ports: ["15672:15672"]
    volumes: ["data:/var/lib/rabbitmq"]
    healthcheck:
      test: ["CMD", "bash", "-c", "exec 3<>/dev/tcp/127.0.0.1/5672"]
      interval: 2s
      start_period: 3m

volumes:
  data:
    x-shoal: {copies: 1, every: 10s, failover: fenced, after: 1m}
