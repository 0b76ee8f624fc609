# Each service has keys that `docker stack deploy` accepts and does not send.
version: "3.9"
services:
  meter:
    image: meter:1
    devices: ["/dev/zero:/dev/meter"]
    privileged: true
    shm_size: 128m
    domainname: example.test
  purge:
    image: purge:1
    x-shoal: {schedule: "0 3 29 7 *", timezone: Europe/Berlin, timeout: 1h}
  sweep:
    image: purge:1
    deploy: {mode: global, restart_policy: {max_attempts: 2}}
    x-shoal: {schedule: "@daily"}
  migrate:
    image: app:1
    restart: "no"
    x-shoal: {runs: once}
  app:
    image: app:1
    depends_on: [db]
    tmpfs: [/run]
    security_opt: ["no-new-privileges:true", "apparmor:app"]
    deploy: {update_config: {delay: 1s, order: stop-first}}
    x-shoal: {check: 80/up, unhealthy: keep, rebalance: false, watch_requests: false, metrics: true}
  worker:
    image: app:1
    x-shoal: {autoscale: {max: 4}}
  db:
    image: db:1
    container_name: database
    ports: ["127.0.0.1:5432:5432"]
    volumes: ["rows:/rows"]
    x-shoal: {same_host: true, allow_other_writers: true}
  probe:
    image: probe:1
    network_mode: host
    pid: host
    ipc: host
  sidecar:
    image: probe:1
    network_mode: service:meter
  viewer:
    image: viewer:1
    x-shoal: {socket: read-only}
  builder:
    image: builder:1
    volumes: ["/var/run/docker.sock:/var/run/docker.sock"]
    x-shoal: engine-socket
volumes:
  rows:
