name: shop

services:
  web:
    image: nginx
    ports:
      - "8080:80"
    volumes:
      - ./nginx.conf:/etc/nginx/conf.d/default.conf:ro
    depends_on:
      - app
    healthcheck:
      # nginx writes this file once it listens. Without a check, a new replica would get requests before that.
      test: ["CMD", "test", "-s", "/run/nginx.pid"]
      interval: 2s
      start_period: 30s
    deploy:
      replicas: 2

  app:
    build: ./app
    secrets:
      - db_password
    depends_on:
      migrate:
        condition: service_completed_successfully
      cache:
        condition: service_started
    healthcheck:
      test: ["CMD", "python", "-c", "import urllib.request; urllib.request.urlopen('http://localhost:8000/health')"]
      interval: 3s
      timeout: 10s
      start_period: 30s
    deploy:
      replicas: 3

  migrate:
    build: ./app
    command: python migrate.py
    restart: on-failure
    secrets:
      - db_password
    depends_on:
      db:
        condition: service_healthy

  db:
    image: postgres:15
    pull_policy: missing
    environment:
      POSTGRES_USER: shop
      POSTGRES_PASSWORD_FILE: /run/secrets/db_password
    secrets:
      - db_password
    volumes:
      - db:/var/lib/postgresql/data
    healthcheck:
      test: ["CMD", "pg_isready", "--host", "localhost", "--username", "shop"]
      interval: 3s
      start_period: 60s

  cache:
    image: redis:7
    pull_policy: missing
    command: redis-server --appendonly yes
    volumes:
      - cache:/data

volumes:
  db:
  cache:

secrets:
  db_password:
    file: ./db_password.txt
