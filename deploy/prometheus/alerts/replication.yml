# Replicated state. Each silo reports the partitions it ships: counts are summed per site; ages and fills take the site's maximum.
groups:
  - name: replication
    rules:
      - alert: ReplicationOutboxAging
        expr: (max by (site) (activeactive_replication_outbox_age_milliseconds) > 30000) / 1000
        for: 1m
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#replicationoutboxaging
          summary: 'Site {{ $labels.site }} has not shipped writes for {{ $value | humanizeDuration }}{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: Its hub is down or too slow. Nothing is lost as long as the site survives, but pending writes would be lost with it. See 'activeactive replication status'.

      - alert: ReplicationOutboxNearlyFull
        expr: max by (site) (activeactive_replication_outbox_fill) > 0.8
        labels: { severity: critical }
        annotations:
          runbook: docs/reference/alerts.md#replicationoutboxnearlyfull
          summary: 'The outbox of a partition in site {{ $labels.site }} is {{ $value | humanizePercentage }} full{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: At 100%, writes to grains not already in it are rejected (429). Bring the hub back, or raise Replication:MaxDirtyGrains.

      - alert: ReplicationEventsParked
        expr: sum by (site) (activeactive_replication_parked) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#replicationeventsparked
          summary: 'Site {{ $labels.site }} could not apply {{ $value | printf "%.0f" }} event{{ if ge $value 1.5 }}s{{ end }}'
          description: The events are parked, so the sites differ. 'activeactive replication parked' says why; 'activeactive replication replay' retries them, e.g. after an upgrade. FarFuture comes from a silo of an earlier release, is retried automatically, and means that a clock is wrong.

      - alert: ReplicationConflictsLost
        expr: sum by (site) (increase(activeactive_replication_conflicts_lost_total[10m])) > 0
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#replicationconflictslost
          summary: 'The conflict ledger of site {{ $labels.site }} dropped {{ $value | printf "%.0f" }} record{{ if ge $value 1.5 }}s{{ end }}'
          description: The ledger could not keep every write that a merge discarded. 'activeactive conflicts list' shows the rest. Raise Replication:MaxConflicts or Replication:ConflictsPerGrain, or stop both sites from writing the same fields.

      - alert: ReplicationParkedNearlyFull
        expr: max by (site) (activeactive_replication_parked_fill) > 0.8
        labels: { severity: critical }
        annotations:
          runbook: docs/reference/alerts.md#replicationparkednearlyfull
          summary: 'A partition in site {{ $labels.site }} is at {{ $value | humanizePercentage }} of its limit for parked events'
          description: At 100% the partition stalls until some are replayed or dropped.

      - alert: ReplicationLagHigh
        expr: (histogram_quantile(0.99, sum by (site, origin, le) (rate(activeactive_replication_lag_milliseconds_bucket[5m]))) > 5000) / 1000
        for: 5m
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#replicationlaghigh
          summary: 'Replication lag from site {{ $labels.origin }} to site {{ $labels.site }} is {{ $value | humanizeDuration }} (99th percentile){{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: Lag is measured against the origin's clock, so check for clock skew too.

      - alert: ReplicationEventsMissing
        expr: sum by (site, origin) (increase(activeactive_replication_gaps_total[10m])) > 0
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#replicationeventsmissing
          summary: 'Site {{ $labels.site }} missed events from site {{ $labels.origin }}{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: The hub lost or trimmed them before they were read. The affected state is fetched over the site link. 'activeactive verify' shows when the sites have converged.

      - alert: ReplicationStateNotReceived
        expr: sum by (site, origin) (activeactive_replication_state_pending) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#replicationstatenotreceived
          summary: 'Site {{ $labels.site }} is waiting for the state of {{ $value | printf "%.0f" }} partition{{ if ge $value 1.5 }}s{{ end }} from site {{ $labels.origin }}{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: The site link is down, or some of the state is being rejected (written by newer code, or timestamped far in the future).

      # Store corruption has no peer label: the site restores the state from any other site.
      - alert: ReplicationDifferedSilently
        expr: |
          sum by (site, peer) (increase(activeactive_replication_differences_total{cause="lasting"}[15m])) > 0
          or sum by (site) (increase(activeactive_replication_damaged_total[15m])) > 0
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#replicationdifferedsilently
          summary: '{{ if $labels.peer }}Sites {{ $labels.site }} and {{ $labels.peer }} had silently diverged on {{ $value | printf "%.0f" }} grain{{ if ge $value 1.5 }}s{{ end }}{{ else }}The store of site {{ $labels.site }} corrupted grain state {{ $value | printf "%.0f" }} time{{ if ge $value 1.5 }}s{{ end }}{{ end }}'
          description: '{{ if $labels.peer }}They have been repaired. Undetected divergence points to a bug, but a write that takes longer than Replication:CompareSettleTime to replicate looks the same.{{ else }}Check its disk and memory. State that another site had is repaired. Calls to a grain that no site could restore fail with an error saying so. Run activeactive repair to read all state and fix what is corrupt.{{ end }}'

      - alert: ReplicationNotCompared
        expr: (max by (site) (activeactive_replication_compared_age_milliseconds) > 3600000) / 1000
        for: 5m
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#replicationnotcompared
          summary: 'A partition in site {{ $labels.site }} has not been compared with another site for {{ $value | humanizeDuration }}'
          description: The site link is down, or comparisons are failing. Silent divergence is not being repaired. Raise this alert's threshold if Replication:ComparePeriod is longer than half an hour.

      - alert: ReplicationTombstonesNotCollected
        expr: (max by (site) (activeactive_replication_tombstones_overdue_milliseconds) > 3600000) / 1000
        for: 10m
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#replicationtombstonesnotcollected
          summary: 'Tombstone collection in site {{ $labels.site }} is {{ $value | humanizeDuration }} overdue'
          description: A registered site is not confirming tombstones, so they take up space. Bring it back, or if it is gone for good, run 'activeactive sites remove'.

      - alert: ReplicationLossAtStake
        expr: sum by (site) (activeactive_replication_loss) > 1000
        for: 2m
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#replicationlossatstake
          summary: 'Losing site {{ $labels.site }} now would lose {{ $value | printf "%.0f" }} grains and events{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: They are acknowledged there but not known to have reached the other site. 'activeactive replication status' lists them by grain type.

      - alert: ReplicationNotConfirmed
        expr: (max by (site) (activeactive_replication_unconfirmed_age_milliseconds) > 30000) / 1000
        for: 1m
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#replicationnotconfirmed
          summary: 'No other site has confirmed the writes of site {{ $labels.site }} for {{ $value | humanizeDuration }}{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: They are in its hub. The other site does not read them, or cannot say so because the site link is down. See 'activeactive doctor'.

      - alert: ReplicationStoreNotPowerSafe
        expr: min by (site) (activeactive_replication_store_durability) < 2
        for: 5m
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#replicationstorenotpowersafe
          summary: 'The store of site {{ $labels.site }} is not known to flush writes before it acknowledges them'
          description: A power failure may lose acknowledged writes. Set appendfsync always (Redis) or commit wait (Garnet); for a store that hides its settings, set Store:Durability.

      - alert: ReplicationEventsRefused
        expr: sum by (site, origin, reason) (increase(activeactive_replication_refused_events_total[10m])) > 0
        labels: { severity: critical }
        annotations:
          runbook: docs/reference/alerts.md#replicationeventsrefused
          summary: 'Site {{ $labels.site }} rejected events from site {{ $labels.origin }}: {{ $labels.reason }}'
          description: UnknownKey means that a new key has not reached all silos, and the partition is waiting for it. Forged or misplaced events mean that someone unauthorized can write to the hub.
