# The witness on its own host:
#
#   docker compose --env-file .env -f deploy/host-w.yml up -d
include:
  - path: [witness.yml, host-w.ports.yml]
