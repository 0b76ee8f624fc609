# A job with `runs: once`, which fails if a later version runs it, and a service whose second version crashes.
services:
  seed:
    image: seed:${TAG}
    working_dir: /
    command: ["test", "${TAG}", "=", "1"]
    x-shoal: { runs: once }
    deploy: { placement: { constraints: [node.hostname == ant] } }
  app:
    image: app:${TAG}
    working_dir: /
    command: ["sh", "-c", "test ${TAG} != 2 && while :; do sleep 1; done"]
    stop_grace_period: 1s
    depends_on: { seed: { condition: service_completed_successfully } }
    deploy: { placement: { constraints: [node.hostname == ant] } }
