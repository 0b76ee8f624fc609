name: sentinel

# Redis and Sentinel rewrite their files when the master changes, so each member keeps its file in a volume.
x-redis: &redis
  image: redis:7
  pull_policy: missing
  command:
    - sh
    - -c
    - |
      [ -f redis.conf ] || {
        echo "appendonly yes"
        echo "replica-announce-ip $$NAME"
        echo "min-replicas-to-write 1"
        echo "min-replicas-max-lag 3"
        [ "$$NAME" = redis-1 ] || echo "replicaof redis-1 6379"
      } > redis.conf
      exec docker-entrypoint.sh redis-server /data/redis.conf

x-sentinel: &sentinel
  image: redis:7
  pull_policy: missing
  depends_on: [redis-1]
  command:
    - sh
    - -c
    - |
      [ -f sentinel.conf ] || {
        echo "sentinel resolve-hostnames yes"
        echo "sentinel announce-hostnames yes"
        echo "sentinel announce-ip $$NAME"
        echo "sentinel monitor main redis-1 6379 2"
        echo "sentinel down-after-milliseconds main 10000"
        echo "sentinel failover-timeout main 20000"
      } > sentinel.conf
      exec docker-entrypoint.sh redis-server /data/sentinel.conf --sentinel

services:
  redis-1: {<<: *redis, environment: {NAME: redis-1}, volumes: ["redis-1:/data"]}
  redis-2: {<<: *redis, environment: {NAME: redis-2}, volumes: ["redis-2:/data"]}
  redis-3: {<<: *redis, environment: {NAME: redis-3}, volumes: ["redis-3:/data"]}
  sentinel-1: {<<: *sentinel, environment: {NAME: sentinel-1}, volumes: ["sentinel-1:/data"]}
  sentinel-2: {<<: *sentinel, environment: {NAME: sentinel-2}, volumes: ["sentinel-2:/data"]}
  sentinel-3: {<<: *sentinel, environment: {NAME: sentinel-3}, volumes: ["sentinel-3:/data"]}

volumes:
  redis-1:
  redis-2:
  redis-3:
  sentinel-1:
  sentinel-2:
  sentinel-3:
