# What no caller notices yet: the next fault would stop the application, something runs out, or nobody looks.
groups:
  - name: outlook
    rules:
      - alert: SiteLossUnsafe
        expr: min by (activeactive_site) (activeactive_doctor_loss_safe) < 1
        for: 10m
        labels: { severity: critical }
        annotations:
          runbook: docs/reference/alerts.md#sitelossunsafe
          summary: 'The application might not survive the loss of site {{ $labels.activeactive_site }}'
          description: Run activeactive doctor, which gives the reason.

      - alert: FirstCertificateEnds
        expr: min(activeactive_doctor_certificate_end_seconds) - time() < 21 * 86400
        for: 10m
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#firstcertificateends
          summary: A certificate of a silo, a gateway or the arbiter ends within three weeks
          description: Run activeactive doctor, which names it. It should have been renewed by now.

      - alert: BackupOld
        expr: time() - max(activeactive_doctor_backup_time_seconds) > 50 * 3600
        for: 1h
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#backupold
          summary: No good backup was made in the last two days
          description: Check the log of whatever makes them, and the room on its disk.

      - alert: MonitoringTargetDown
        expr: up{job=~"silo|gateway|etcd"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#monitoringtargetdown
          summary: 'Prometheus cannot read {{ $labels.instance }}'
          description: The alerts that depend on its metrics are silent meanwhile.

      - alert: MonitoringBlind
        expr: absent(activeactive_traffic_site_up)
        for: 10m
        labels: { severity: critical }
        annotations:
          runbook: docs/reference/alerts.md#monitoringblind
          summary: Prometheus reads no gateway
          description: Nothing tells whether a site could be lost. Check the gateways, and their targets in Prometheus.
