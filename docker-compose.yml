# Both sites on one machine: per site PostgreSQL (membership), Redis (grain state), Apache Kafka (hub), three silos and a gateway; three etcd
# members (A, B and the witness W); Prometheus and Alertmanager. Keys, passwords and certificates are generated automatically.
#
#   cp .env.example .env
#   docker compose up --build
#
# The hub is chosen by COMPOSE_PROFILES in .env: kafka, eventhubs-emulator or redis-hub.
# Published on the host: gateways, consoles, dashboards and name servers; and, on loopback only, Prometheus, Alertmanager, Grafana and traces, which have no authentication.
#
# In production, each site has its own host and the witness a third: see docs/reference/compose.md. Requires Docker Compose 2.24 or later.
# This file runs the sample shop. For your own application, 'activeactive deploy' writes one from the same templates (docs/run/deployment.md).
include:
  - deploy/secrets.yml
  - deploy/site-a.yml
  - deploy/site-b.yml
  - deploy/witness.yml
  - deploy/tools.yml
  - deploy/monitoring.yml
