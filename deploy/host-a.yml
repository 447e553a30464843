# Site A on its own host:
#
#   docker compose --env-file .env -f deploy/host-a.yml up -d --build
#
# Differences from the single-machine setup are in host-a.ports.yml; docs/reference/compose.md lists the prerequisites.
include:
  - path: [site-a.yml, tools.yml, host-a.ports.yml]
  - monitoring.yml
