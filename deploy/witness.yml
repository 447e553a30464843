# The arbiter's third member. Run it in a location that survives the loss of either site.
include: [networks.yml, volumes.yml]

services:
  etcd-w:
    extends: { file: "${SECURITY:-plain}.yml", service: etcd-w }
    depends_on:
      secrets: { condition: service_completed_successfully }
    environment:
      ETCD_NAME: w
    volumes: ["etcd-w:/etcd-data"]
    networks: [intersite]

volumes:
  etcd-w:
