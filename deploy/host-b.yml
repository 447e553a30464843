# Site B on its own host:
#
#   docker compose --env-file .env -f deploy/host-b.yml up -d --build
#
# Differences from the single-machine setup are in host-b.ports.yml; docs/reference/compose.md lists the prerequisites.
include:
  - path: [site-b.yml, tools.yml, monitoring.yml, host-b.ports.yml]
