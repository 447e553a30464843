apiVersion: 1
datasources:
  - { name: Prometheus, uid: prometheus, type: prometheus, access: proxy, url: "http://prometheus:9090", isDefault: true }
# Grafana's volume may still have it. Anonymous viewers cannot reach it; Jaeger's own pages show the traces.
deleteDatasources:
  - { name: Traces, orgId: 1 }
