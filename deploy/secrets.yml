# Keys and certificates of both sites, for one machine. Elsewhere run deploy/make-secrets once, and give each host the folder of its site.
include: [volumes.yml]

services:
  # Generates keys and passwords and issues certificates. All other services wait for it.
  secrets:
    extends: { file: "${SECURITY:-tls}.yml", service: secrets }

  # Renews certificates 30 days before expiry; services reload them automatically.
  certificates:
    extends: { file: "${SECURITY:-tls}.yml", service: secrets }
    init: true
    restart: unless-stopped
    environment:
      EVERY: "86400"
    healthcheck:
      test: ["CMD-SHELL", "for file in $$(find /secrets -name site.pem -o -name service.pem -o -name etcd.pem); do openssl x509 -checkend 1728000 -noout -in $$file || exit 1; done"]
      interval: 1m
      timeout: 1m
      retries: 1
    depends_on:
      secrets: { condition: service_completed_successfully }

  # Rotates keys and passwords without downtime: docker compose run --rm rotate
  rotate:
    extends: { file: "${SECURITY:-tls}.yml", service: rotate }
    profiles: [tools]
    network_mode: none
