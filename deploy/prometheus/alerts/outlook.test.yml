# promtool test rules outlook.test.yml
rule_files: [outlook.yml]
evaluation_interval: 1m

tests:
  - name: unknown is not safe, also if another gateway says that it is
    interval: 1m
    input_series:
      - { series: 'activeactive_doctor_loss_safe{site="a",activeactive_site="b"}', values: '1x4 -1x30' }
      - { series: 'activeactive_doctor_loss_safe{site="b",activeactive_site="b"}', values: '1x35' }
      - { series: 'activeactive_doctor_loss_safe{site="b",activeactive_site="a"}', values: '1x35' }
    alert_rule_test:
      - { eval_time: 12m, alertname: SiteLossUnsafe, exp_alerts: [] }
      - eval_time: 16m
        alertname: SiteLossUnsafe
        exp_alerts:
          - exp_labels: { activeactive_site: b, severity: critical }
            exp_annotations:
              runbook: docs/reference/alerts.md#sitelossunsafe
              summary: 'The application might not survive the loss of site b'
              description: Run activeactive doctor, which gives the reason.

  - name: a certificate comes within three weeks of its end
    interval: 1m
    input_series:
      - { series: 'activeactive_doctor_certificate_end_seconds{site="a"}', values: '1815000x40' }
    alert_rule_test:
      - { eval_time: 15m, alertname: FirstCertificateEnds, exp_alerts: [] }
      - eval_time: 25m
        alertname: FirstCertificateEnds
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#firstcertificateends
              summary: A certificate of a silo, a gateway or the arbiter ends within three weeks
              description: Run activeactive doctor, which names it. It should have been renewed by now.

  - name: backups have stopped
    interval: 1m
    input_series:
      - { series: 'activeactive_doctor_backup_time_seconds{site="a"}', values: '0x3200' }
    alert_rule_test:
      - { eval_time: 50h, alertname: BackupOld, exp_alerts: [] }
      - eval_time: 52h
        alertname: BackupOld
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#backupold
              summary: No good backup was made in the last two days
              description: Check the log of whatever makes them, and the room on its disk.

  - name: the witness cannot be read
    interval: 1m
    input_series:
      - { series: 'up{job="etcd",instance="etcd-w"}', values: '1x4 0x20' }
      - { series: 'up{job="of-others",instance="x"}', values: '0x25' }
    alert_rule_test:
      - { eval_time: 8m, alertname: MonitoringTargetDown, exp_alerts: [] }
      - eval_time: 12m
        alertname: MonitoringTargetDown
        exp_alerts:
          - exp_labels: { job: etcd, instance: etcd-w, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#monitoringtargetdown
              summary: 'Prometheus cannot read etcd-w'
              description: The alerts that depend on its metrics are silent meanwhile.

  - name: the last gateway is gone
    interval: 1m
    input_series:
      - { series: 'activeactive_traffic_site_up{site="a",activeactive_site="a"}', values: '1x4 stale' }
    alert_rule_test:
      - { eval_time: 12m, alertname: MonitoringBlind, exp_alerts: [] }
      - eval_time: 20m
        alertname: MonitoringBlind
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              runbook: docs/reference/alerts.md#monitoringblind
              summary: Prometheus reads no gateway
              description: Nothing tells whether a site could be lost. Check the gateways, and their targets in Prometheus.
