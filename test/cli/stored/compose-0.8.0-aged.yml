# Two awaited jobs with a bind mount. make.ts marks them as stored by 0.5, which ran such a job only once.
x-job: &job
  image: aged:1
  working_dir: /
  command: ["true"]
  volumes: ["/srv:/srv:ro"]
  deploy: { placement: { constraints: [node.hostname == ant] } }
services:
  prepare: *job
  unpack: *job
  app:
    image: aged:1
    working_dir: /
    command: ["sh", "-c", "while :; do sleep 1; done"]
    stop_grace_period: 1s
    depends_on:
      prepare: { condition: service_completed_successfully }
      unpack: { condition: service_completed_successfully }
    deploy: { placement: { constraints: [node.hostname == ant] } }
