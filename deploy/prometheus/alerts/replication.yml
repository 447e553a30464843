# Replicated state. Figures of one silo are those of the partitions it ships: sums over a site are the site's, ages and fills are its highest.
groups:
  - name: replication
    rules:
      - alert: ReplicationOutboxAging
        expr: (max by (site) (activeactive_replication_outbox_age_milliseconds) > 30000) / 1000
        for: 1m
        labels: { severity: warning }
        annotations:
          runbook: docs/alerts.md#replicationoutboxaging
          summary: 'Site {{ $labels.site }} has not shipped writes for {{ $value | humanizeDuration }}{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: Its hub is away or too slow. Nothing is lost while the site lives; what waits would be lost with it. See 'client replication status'.

      - alert: ReplicationOutboxNearlyFull
        expr: max by (site) (activeactive_replication_outbox_fill) > 0.8
        labels: { severity: critical }
        annotations:
          runbook: docs/alerts.md#replicationoutboxnearlyfull
          summary: 'A partition of site {{ $labels.site }} has {{ $value | humanizePercentage }} of the grains that may wait{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: At 100 % first writes of further grains are refused (429). Bring the hub back, or raise Replication:MaxDirtyGrains.

      - alert: ReplicationEventsParked
        expr: sum by (site) (activeactive_replication_parked) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          runbook: docs/alerts.md#replicationeventsparked
          summary: 'Site {{ $labels.site }} could not apply {{ $value | printf "%.0f" }} event{{ if ge $value 1.5 }}s{{ end }}'
          description: The sites differ by them. 'client replication parked' says why; 'client replication replay' tries again, e.g. after an upgrade. Quarantined ones (FarFuture) end by themselves and mean that a clock is wrong.

      - alert: ReplicationConflictsLost
        expr: sum by (site) (increase(activeactive_replication_conflicts_lost_total[10m])) > 0
        labels: { severity: warning }
        annotations:
          runbook: docs/alerts.md#replicationconflictslost
          summary: 'The conflict ledger of site {{ $labels.site }} lost {{ $value | printf "%.0f" }} record{{ if ge $value 1.5 }}s{{ end }}'
          description: What merges discarded could not all be kept. 'client conflicts list' shows what is left; raise Replication:MaxConflicts or Replication:ConflictsPerGrain, or keep both sites from writing the same fields.

      - alert: ReplicationParkedNearlyFull
        expr: max by (site) (activeactive_replication_parked_fill) > 0.8
        labels: { severity: critical }
        annotations:
          runbook: docs/alerts.md#replicationparkednearlyfull
          summary: 'A partition of site {{ $labels.site }} has {{ $value | humanizePercentage }} of the events that may be parked'
          description: At 100 % the partition stands still until some are replayed or dropped.

      - alert: ReplicationLagHigh
        expr: (histogram_quantile(0.99, sum by (site, origin, le) (rate(activeactive_replication_lag_milliseconds_bucket[5m]))) > 5000) / 1000
        for: 5m
        labels: { severity: warning }
        annotations:
          runbook: docs/alerts.md#replicationlaghigh
          summary: 'What site {{ $labels.origin }} writes is at site {{ $labels.site }} after {{ $value | humanizeDuration }} (99th percentile){{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: By the origin's clock; look at the clocks too.

      - alert: ReplicationEventsMissing
        expr: sum by (site, origin) (increase(activeactive_replication_gaps_total[10m])) > 0
        labels: { severity: warning }
        annotations:
          runbook: docs/alerts.md#replicationeventsmissing
          summary: 'Events of site {{ $labels.origin }} were missing at site {{ $labels.site }}{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: The hub lost or trimmed them before they were read. Their state is asked for over the site link; 'client verify' says when the sites are the same again.

      - alert: ReplicationStateNotReceived
        expr: sum by (site, origin) (activeactive_replication_state_pending) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          runbook: docs/alerts.md#replicationstatenotreceived
          summary: 'Site {{ $labels.site }} waits for the state of {{ $value | printf "%.0f" }} partition{{ if ge $value 1.5 }}s{{ end }} of site {{ $labels.origin }}{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: The site link is away, or some of that state is refused (written by newer code, or by a clock far ahead).

      # Of what a store had damaged there is no peer: the site has it again from any other.
      - alert: ReplicationDifferedSilently
        expr: |
          sum by (site, peer) (increase(activeactive_replication_differences_total{cause="lasting"}[15m])) > 0
          or sum by (site) (increase(activeactive_replication_damaged_total[15m])) > 0
        labels: { severity: warning }
        annotations:
          runbook: docs/alerts.md#replicationdifferedsilently
          summary: '{{ if $labels.peer }}Sites {{ $labels.site }} and {{ $labels.peer }} had held {{ $value | printf "%.0f" }} grain{{ if ge $value 1.5 }}s{{ end }} differently without knowing{{ else }}The store of site {{ $labels.site }} had damaged what grains had written, {{ $value | printf "%.0f" }} time{{ if ge $value 1.5 }}s{{ end }}{{ end }}'
          description: '{{ if $labels.peer }}They are repaired. That nothing had noticed before is a mistake somewhere; a write that takes longer than Replication:CompareSettleTime to cross looks the same.{{ else }}Look at its disk and memory. What another site had is whole again; calls of a grain that no site could give back fail, and say why. The command client repair reads every state, and mends those that are damaged.{{ end }}'

      - alert: ReplicationNotCompared
        expr: (max by (site) (activeactive_replication_compared_age_milliseconds) > 3600000) / 1000
        for: 5m
        labels: { severity: warning }
        annotations:
          runbook: docs/alerts.md#replicationnotcompared
          summary: 'A partition of site {{ $labels.site }} was not compared with another site for {{ $value | humanizeDuration }}'
          description: The site link is away, or comparisons fail. What differs without having been noticed is not repaired meanwhile. Raise the limit when Replication:ComparePeriod is longer than half an hour.

      - alert: ReplicationTombstonesNotCollected
        expr: (max by (site) (activeactive_replication_tombstones_overdue_milliseconds) > 3600000) / 1000
        for: 10m
        labels: { severity: warning }
        annotations:
          runbook: docs/alerts.md#replicationtombstonesnotcollected
          summary: 'Site {{ $labels.site }} cannot forget emptied grains for {{ $value | humanizeDuration }}'
          description: A registered site does not confirm them, so they take space. Bring it back, or, when it will not come back, remove it with 'client sites remove'.

      - alert: ReplicationLossAtStake
        expr: sum by (site) (activeactive_replication_loss) > 1000
        for: 2m
        labels: { severity: warning }
        annotations:
          runbook: docs/alerts.md#replicationlossatstake
          summary: 'Losing site {{ $labels.site }} now would lose {{ $value | printf "%.0f" }} grains and events{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: Acknowledged there and not known to be at the other site. 'client replication status' has it by grain type.

      - alert: ReplicationStoreNotPowerSafe
        expr: min by (site) (activeactive_replication_store_durability) < 2
        for: 5m
        labels: { severity: warning }
        annotations:
          runbook: docs/alerts.md#replicationstorenotpowersafe
          summary: 'The store of site {{ $labels.site }} acknowledges before it flushes'
          description: A loss of power takes acknowledged writes, and how many cannot be known. Set appendfsync always (Redis) or commit wait (Garnet).

      - alert: ReplicationEventsRefused
        expr: sum by (site, origin, reason) (increase(activeactive_replication_refused_events_total[10m])) > 0
        labels: { severity: critical }
        annotations:
          runbook: docs/alerts.md#replicationeventsrefused
          summary: 'Site {{ $labels.site }} refused events of site {{ $labels.origin }}: {{ $labels.reason }}'
          description: UnknownKey means that a key change has not reached all silos, and the partition waits. Forged or misplaced events come from somebody who may write to the hub and should not.
