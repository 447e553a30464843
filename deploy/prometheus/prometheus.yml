global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files: [alerts/replication.yml, alerts/ownership.yml, alerts/paths.yml, alerts/outlook.yml]

alerting:
  alertmanagers:
    - static_configs:
        - targets: ['alertmanager:9093']

# Discovered by name, so that each host scrapes its own site.
scrape_configs:
  - job_name: silo
    dns_sd_configs:
      - { names: [silo-a-1, silo-a-2, silo-a-3, silo-b-1, silo-b-2, silo-b-3], type: A, port: 8081, refresh_interval: 5s }
    relabel_configs: &labels
      - { source_labels: [__meta_dns_name], target_label: instance }
      - { source_labels: [__meta_dns_name], regex: '\w+-([ab]).*', target_label: site }
  - job_name: gateway
    dns_sd_configs:
      - { names: [gateway-a, gateway-b], type: A, port: 8090, refresh_interval: 5s }
    relabel_configs: *labels
  - job_name: etcd
    dns_sd_configs:
      - { names: [etcd-a, etcd-b, etcd-w], type: A, port: 2379, refresh_interval: 5s }
    relabel_configs: *labels
