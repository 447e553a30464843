# promtool test rules replication.test.yml
rule_files: [replication.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - { series: 'activeactive_replication_outbox_age_milliseconds{site="a",instance="a-1"}', values: '0 0 60000x8' }
      - { series: 'activeactive_replication_outbox_age_milliseconds{site="a",instance="a-2"}', values: '0x10' }
      - { series: 'activeactive_replication_outbox_fill{site="a",instance="a-1"}', values: '0.1x4 0.9x5' }
      - { series: 'activeactive_replication_parked{site="b",instance="b-1"}', values: '0 1x9' }
      - { series: 'activeactive_replication_parked{site="b",instance="b-2"}', values: '0 2x9' }
      - { series: 'activeactive_replication_gaps_total{site="b",origin="a",instance="b-1"}', values: '0x4 1x5' }
      - { series: 'activeactive_replication_conflicts_lost_total{site="b",reason="grain",instance="b-1"}', values: '2x4 4x5' }
      - { series: 'activeactive_replication_conflicts_lost_total{site="b",reason="partition",instance="b-1"}', values: '0x10' }
      - { series: 'activeactive_replication_store_durability{site="a",instance="a-1"}', values: '2x10' }
      - { series: 'activeactive_replication_store_durability{site="b",instance="b-1"}', values: '1x10' }
      - { series: 'activeactive_replication_differences_total{site="a",peer="b",cause="missing",instance="a-1"}', values: '0x4 50x5' }
      - { series: 'activeactive_replication_differences_total{site="b",peer="a",cause="lasting",instance="b-1"}', values: '0x4 1x5' }
      - { series: 'activeactive_replication_compared_age_milliseconds{site="a",instance="a-1"}', values: '60000x10' }
      - { series: 'activeactive_replication_compared_age_milliseconds{site="b",instance="b-1"}', values: '4000000x10' }
      - { series: 'activeactive_replication_tombstones_overdue_milliseconds{site="a",instance="a-1"}', values: '0x2 7200000x20' }
      - { series: 'activeactive_replication_tombstones_overdue_milliseconds{site="b",instance="b-1"}', values: '60000x20' }
      - { series: 'activeactive_replication_damaged_total{site="a",outcome="mended",instance="a-1"}', values: '0x10' }
      - { series: 'activeactive_replication_damaged_total{site="b",outcome="mended",instance="b-1"}', values: '0x7 2x5' }
      - { series: 'activeactive_replication_damaged_total{site="b",outcome="unreadable",instance="b-1"}', values: '0x12' }
      - { series: 'activeactive_replication_parked_fill{site="b",instance="b-1"}', values: '0.1x4 0.9x5' }
      - { series: 'activeactive_replication_lag_milliseconds_bucket{site="b",origin="a",instance="b-1",le="5000"}', values: '0+60x20' }
      - { series: 'activeactive_replication_lag_milliseconds_bucket{site="b",origin="a",instance="b-1",le="10000"}', values: '0+120x20' }
      - { series: 'activeactive_replication_lag_milliseconds_bucket{site="b",origin="a",instance="b-1",le="+Inf"}', values: '0+120x20' }
      - { series: 'activeactive_replication_state_pending{site="a",origin="b",instance="a-1"}', values: '0x2 8x20' }
      - { series: 'activeactive_replication_loss{site="a",instance="a-1"}', values: '0x2 700x20' }
      - { series: 'activeactive_replication_loss{site="a",instance="a-2"}', values: '0x2 500x20' }
      - { series: 'activeactive_replication_refused_events_total{site="b",origin="a",reason="Forged",instance="b-1"}', values: '0x4 1x10' }
    alert_rule_test:
      - { eval_time: 3m, alertname: ReplicationDifferedSilently, exp_alerts: [] }
      - eval_time: 5m
        alertname: ReplicationDifferedSilently
        exp_alerts:
          - exp_labels: { site: b, peer: a, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#replicationdifferedsilently
              summary: 'Sites b and a had silently diverged on 1 grain'
              description: They have been repaired. Undetected divergence points to a bug, but a write that takes longer than Replication:CompareSettleTime to replicate looks the same.
      - eval_time: 10m
        alertname: ReplicationDifferedSilently
        exp_alerts:
          - exp_labels: { site: b, peer: a, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#replicationdifferedsilently
              summary: 'Sites b and a had silently diverged on 1 grain'
              description: They have been repaired. Undetected divergence points to a bug, but a write that takes longer than Replication:CompareSettleTime to replicate looks the same.
          - exp_labels: { site: b, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#replicationdifferedsilently
              summary: 'The store of site b corrupted grain state 2 times'
              description: Check its disk and memory. State that another site had is repaired. Calls to a grain that no site could restore fail with an error saying so. Run activeactive repair to read all state and fix what is corrupt.
      - eval_time: 8m
        alertname: ReplicationNotCompared
        exp_alerts:
          - exp_labels: { site: b, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#replicationnotcompared
              summary: 'A partition in site b has not been compared with another site for 1h 6m 40s'
              description: The site link is down, or comparisons are failing. Silent divergence is not being repaired. Raise this alert's threshold if Replication:ComparePeriod is longer than half an hour.
      - { eval_time: 2m, alertname: ReplicationOutboxAging, exp_alerts: [] }
      - eval_time: 4m
        alertname: ReplicationOutboxAging
        exp_alerts:
          - exp_labels: { site: a, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#replicationoutboxaging
              summary: 'Site a has not shipped writes for 1m 0s'
              description: Its hub is down or too slow. Nothing is lost as long as the site survives, but pending writes would be lost with it. See 'activeactive replication status'.
      - { eval_time: 3m, alertname: ReplicationOutboxNearlyFull, exp_alerts: [] }
      - eval_time: 6m
        alertname: ReplicationOutboxNearlyFull
        exp_alerts:
          - exp_labels: { site: a, severity: critical }
            exp_annotations:
              runbook: docs/reference/alerts.md#replicationoutboxnearlyfull
              summary: 'The outbox of a partition in site a is 90% full'
              description: At 100%, writes to grains not already in it are rejected (429). Bring the hub back, or raise Replication:MaxDirtyGrains.
      - eval_time: 3m
        alertname: ReplicationEventsParked
        exp_alerts:
          - exp_labels: { site: b, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#replicationeventsparked
              summary: 'Site b could not apply 3 events'
              description: The events are parked, so the sites differ. 'activeactive replication parked' says why; 'activeactive replication replay' retries them, e.g. after an upgrade. FarFuture comes from a silo of an earlier release, is retried automatically, and means that a clock is wrong.
      - { eval_time: 3m, alertname: ReplicationConflictsLost, exp_alerts: [] }
      - eval_time: 10m
        alertname: ReplicationConflictsLost
        exp_alerts:
          - exp_labels: { site: b, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#replicationconflictslost
              summary: 'The conflict ledger of site b dropped 2 records'
              description: The ledger could not keep every write that a merge discarded. 'activeactive conflicts list' shows the rest. Raise Replication:MaxConflicts or Replication:ConflictsPerGrain, or stop both sites from writing the same fields.
      - { eval_time: 3m, alertname: ReplicationEventsMissing, exp_alerts: [] }
      - eval_time: 7m
        alertname: ReplicationEventsMissing
        exp_alerts:
          - exp_labels: { site: b, origin: a, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#replicationeventsmissing
              summary: 'Site b missed events from site a'
              description: The hub lost or trimmed them before they were read. The affected state is fetched over the site link. 'activeactive verify' shows when the sites have converged.
      - eval_time: 8m
        alertname: ReplicationStoreNotPowerSafe
        exp_alerts:
          - exp_labels: { site: b, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#replicationstorenotpowersafe
              summary: 'The store of site b is not known to flush writes before it acknowledges them'
              description: A power failure may lose acknowledged writes. Set appendfsync always (Redis) or commit wait (Garnet); for a store that hides its settings, set Store:Durability.
      - { eval_time: 10m, alertname: ReplicationTombstonesNotCollected, exp_alerts: [] }
      - eval_time: 15m
        alertname: ReplicationTombstonesNotCollected
        exp_alerts:
          - exp_labels: { site: a, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#replicationtombstonesnotcollected
              summary: 'Tombstone collection in site a is 2h 0m 0s overdue'
              description: A registered site is not confirming tombstones, so they take up space. Bring it back, or if it is gone for good, run 'activeactive sites remove'.
      - { eval_time: 3m, alertname: ReplicationParkedNearlyFull, exp_alerts: [] }
      - eval_time: 6m
        alertname: ReplicationParkedNearlyFull
        exp_alerts:
          - exp_labels: { site: b, severity: critical }
            exp_annotations:
              runbook: docs/reference/alerts.md#replicationparkednearlyfull
              summary: 'A partition in site b is at 90% of its limit for parked events'
              description: At 100% the partition stalls until some are replayed or dropped.
      - eval_time: 10m
        alertname: ReplicationLagHigh
        exp_alerts:
          - exp_labels: { site: b, origin: a, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#replicationlaghigh
              summary: 'Replication lag from site a to site b is 9.9s (99th percentile)'
              description: Lag is measured against the origin's clock, so check for clock skew too.
      - { eval_time: 6m, alertname: ReplicationStateNotReceived, exp_alerts: [] }
      - eval_time: 10m
        alertname: ReplicationStateNotReceived
        exp_alerts:
          - exp_labels: { site: a, origin: b, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#replicationstatenotreceived
              summary: 'Site a is waiting for the state of 8 partitions from site b'
              description: The site link is down, or some of the state is being rejected (written by newer code, or timestamped far in the future).
      - { eval_time: 4m, alertname: ReplicationLossAtStake, exp_alerts: [] }
      - eval_time: 6m
        alertname: ReplicationLossAtStake
        exp_alerts:
          - exp_labels: { site: a, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#replicationlossatstake
              summary: 'Losing site a now would lose 1200 grains and events'
              description: They are acknowledged there but not known to have reached the other site. 'activeactive replication status' lists them by grain type.
      - { eval_time: 3m, alertname: ReplicationEventsRefused, exp_alerts: [] }
      - eval_time: 6m
        alertname: ReplicationEventsRefused
        exp_alerts:
          - exp_labels: { site: b, origin: a, reason: Forged, severity: critical }
            exp_annotations:
              runbook: docs/reference/alerts.md#replicationeventsrefused
              summary: 'Site b rejected events from site a: Forged'
              description: UnknownKey means that a new key has not reached all silos, and the partition is waiting for it. Forged or misplaced events mean that someone unauthorized can write to the hub.

  - name: a site that reads nothing is noticed, however few writes wait
    interval: 1m
    input_series:
      - series: 'activeactive_replication_unconfirmed_age_milliseconds{site="a",instance="a-1"}'
        values: 0 900 60000+60000x4
      - series: 'activeactive_replication_unconfirmed_age_milliseconds{site="b",instance="b-1"}'
        values: 900x6
    alert_rule_test:
      - { eval_time: 2m, alertname: ReplicationNotConfirmed, exp_alerts: [] }
      - eval_time: 4m
        alertname: ReplicationNotConfirmed
        exp_alerts:
          - exp_labels: { site: a, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#replicationnotconfirmed
              summary: 'No other site has confirmed the writes of site a for 3m 0s'
              description: They are in its hub. The other site does not read them, or cannot say so because the site link is down. See 'activeactive doctor'.
