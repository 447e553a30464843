# Site B on a host of its own:
#
#   docker compose --env-file .env -f deploy/host-b.yml up -d --build
#
# What is different from one machine is in host-b.ports.yml; docs/deployment.md says what has to be done before.
include:
  - path: [site-b.yml, tools.yml, monitoring.yml, host-b.ports.yml]
