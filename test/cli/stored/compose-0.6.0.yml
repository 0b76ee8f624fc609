# A service without `restart` or `deploy`, which `shoal compose up` lets finish.
name: batch
services:
  import:
    image: import:1
    working_dir: /
    command: ["true"]
    x-shoal: { once: true }
