# Monitors the sites on this machine. These services have no authentication, so they are published on loopback only.
include: [networks.yml, volumes.yml]

services:
  prometheus:
    extends: { file: "${SECURITY:-tls}.yml", service: prometheus }
    depends_on:
      secrets: { condition: service_completed_successfully }
    image: prom/prometheus:v3.4.1
    logging: &logging { driver: json-file, options: { max-size: 50m, max-file: "5" } }
    restart: unless-stopped
    volumes:
      - ./prometheus:/etc/prometheus:ro
      - prometheus:/prometheus
    ports: ["127.0.0.1:19090:9090"]
    healthcheck:
      test: ["CMD", "wget", "-q", "-O", "/dev/null", "http://localhost:9090/-/ready"]
      interval: 10s
      timeout: 5s
      retries: 6
    networks: [site-a, site-b, intersite]

  alertmanager:
    image: prom/alertmanager:v0.28.1
    logging: *logging
    restart: unless-stopped
    entrypoint: ["/bin/sh", "/etc/alertmanager/start", "--storage.path=/alertmanager", "--web.external-url=http://127.0.0.1:19093"]
    environment:
      PAGE_URL: ${ALERT_PAGE_URL:-}
      TICKET_URL: ${ALERT_TICKET_URL:-}
    volumes:
      - ./alertmanager:/etc/alertmanager:ro
      - alertmanager:/alertmanager
    ports: ["127.0.0.1:19093:9093"]
    healthcheck:
      test: ["CMD", "wget", "-q", "-O", "/dev/null", "http://localhost:9093/-/ready"]
      interval: 10s
      timeout: 5s
      retries: 6
    networks: [intersite]

  # Dashboards for metrics.
  grafana:
    image: grafana/grafana:12.4.5
    logging: *logging
    profiles: [dashboards]
    restart: unless-stopped
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_DISABLE_LOGIN_FORM: "true"
      GF_SECURITY_DISABLE_INITIAL_ADMIN_CREATION: "true"
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_ANALYTICS_CHECK_FOR_UPDATES: "false"
    volumes:
      - ./grafana/provisioning:/etc/grafana/provisioning:ro
      - ./grafana/dashboards:/etc/grafana/dashboards:ro
      - grafana:/var/lib/grafana
    ports: ["127.0.0.1:19300:3000"]
    healthcheck:
      test: ["CMD", "wget", "-q", "-O", "/dev/null", "http://localhost:3000/api/health"]
      interval: 10s
      timeout: 5s
      retries: 6
    networks: [intersite]

  # Trace collector and UI, with in-memory storage.
  traces:
    image: jaegertracing/all-in-one:1.70.0
    logging: *logging
    profiles: [dashboards]
    restart: unless-stopped
    environment:
      # Without it Jaeger keeps every trace. The oldest go first.
      MEMORY_MAX_TRACES: "10000"
      GOMEMLIMIT: 800MiB
    # It shares the host with the stores.
    mem_limit: 1g
    ports: ["127.0.0.1:19686:16686"]
    healthcheck:
      test: ["CMD", "wget", "-q", "-O", "/dev/null", "http://localhost:14269/"]
      interval: 10s
      timeout: 5s
      retries: 6
    networks: [site-a, site-b, intersite]

volumes:
  prometheus:
  alertmanager:
  grafana:
