# The shop of the chaos test. nginx and the app have the same port, and all stacks the same password, so that a
# connection to the wrong container gets an answer, which names its service.
x-copies: &copies
  x-shoal: {copies: 1, every: 5s, failover: fenced, after: 10s}

services:
  web:
    image: ${REGISTRY}/nginx
    ports: ["${PORT}:80"]
    configs: [{source: site, target: /etc/nginx/conf.d/default.conf}]
    depends_on: [app]
    healthcheck: {test: [CMD, test, -s, /run/nginx.pid], interval: 5s, start_period: 60s}
    deploy:
      replicas: ${REPLICAS}
      labels: {shoal.host: "http://${STACK}.test"}

  app:
    image: ${REGISTRY}/python
    command: gunicorn --chdir /app --bind 0.0.0.0:80 --threads 8 --preload shop:app
    environment: {STACK: "${STACK}", RELEASE: "${RELEASE}"}
    secrets: [token]
    volumes: ["./shop.py:/app/shop.py:ro", "uploads:/uploads"]
    depends_on: {db: {condition: service_healthy}}
    deploy:
      update_config: {failure_action: "${FAILURE_ACTION}"}

  db:
    image: ${REGISTRY}/postgres
    command: postgres -c cluster_name=${STACK}_db -c shared_buffers=16MB
    environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: only-for-tests}
    volumes: ["db:/var/lib/postgresql/data"]
    healthcheck: {test: [CMD, bash, -c, "</dev/tcp/127.0.0.1/5432"], interval: 5s, start_period: 120s}

volumes:
  db: *copies
  uploads: *copies

configs:
  site:
    content: |
      server {
        listen 80;
        add_header X-Web ${STACK}_web always;
        location / { proxy_pass http://app; }
      }

secrets:
  token: {environment: TOKEN}
  backup_password: {environment: BACKUP_PASSWORD}
  backup_keys: {environment: BACKUP_KEYS}

x-shoal:
  backup:
    to: ${BACKUPS}-${STACK}
    schedule: "*/10 * * * *"
    password: backup_password
    credentials: backup_keys
    image: ${REGISTRY}/restic
