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
              runbook: docs/alerts.md#replicationdifferedsilently
              summary: 'Sites b and a had held 1 grain differently without knowing'
              description: They are repaired. That nothing had noticed before is a mistake somewhere; a write that takes longer than Replication:CompareSettleTime to cross looks the same.
      - eval_time: 10m
        alertname: ReplicationDifferedSilently
        exp_alerts:
          - exp_labels: { site: b, peer: a, severity: warning }
            exp_annotations:
              runbook: docs/alerts.md#replicationdifferedsilently
              summary: 'Sites b and a had held 1 grain differently without knowing'
              description: They are repaired. That nothing had noticed before is a mistake somewhere; a write that takes longer than Replication:CompareSettleTime to cross looks the same.
          - exp_labels: { site: b, severity: warning }
            exp_annotations:
              runbook: docs/alerts.md#replicationdifferedsilently
              summary: 'The store of site b had damaged what grains had written, 2 times'
              description: Look at its disk and memory. What another site had is whole again; calls of a grain that no site could give back fail, and say why. The command client repair reads every state, and mends those that are damaged.
      - eval_time: 8m
        alertname: ReplicationNotCompared
        exp_alerts:
          - exp_labels: { site: b, severity: warning }
            exp_annotations:
              runbook: docs/alerts.md#replicationnotcompared
              summary: 'A partition of site b was not compared with another site for 1h 6m 40s'
              description: The site link is away, or comparisons fail. What differs without having been noticed is not repaired meanwhile. Raise the limit when Replication:ComparePeriod is longer than half an hour.
      - { eval_time: 2m, alertname: ReplicationOutboxAging, exp_alerts: [] }
      - eval_time: 4m
        alertname: ReplicationOutboxAging
        exp_alerts:
          - exp_labels: { site: a, severity: warning }
            exp_annotations:
              runbook: docs/alerts.md#replicationoutboxaging
              summary: 'Site a has not shipped writes for 1m 0s'
              description: Its hub is away or too slow. Nothing is lost while the site lives; what waits would be lost with it. See 'client replication status'.
      - { eval_time: 3m, alertname: ReplicationOutboxNearlyFull, exp_alerts: [] }
      - eval_time: 6m
        alertname: ReplicationOutboxNearlyFull
        exp_alerts:
          - exp_labels: { site: a, severity: critical }
            exp_annotations:
              runbook: docs/alerts.md#replicationoutboxnearlyfull
              summary: 'A partition of site a has 90% of the grains that may wait'
              description: At 100 % first writes of further grains are refused (429). Bring the hub back, or raise Replication:MaxDirtyGrains.
      - eval_time: 3m
        alertname: ReplicationEventsParked
        exp_alerts:
          - exp_labels: { site: b, severity: warning }
            exp_annotations:
              runbook: docs/alerts.md#replicationeventsparked
              summary: 'Site b could not apply 3 events'
              description: The sites differ by them. 'client replication parked' says why; 'client replication replay' tries again, e.g. after an upgrade. Quarantined ones (FarFuture) end by themselves and mean that a clock is wrong.
      - { eval_time: 3m, alertname: ReplicationConflictsLost, exp_alerts: [] }
      - eval_time: 10m
        alertname: ReplicationConflictsLost
        exp_alerts:
          - exp_labels: { site: b, severity: warning }
            exp_annotations:
              runbook: docs/alerts.md#replicationconflictslost
              summary: 'The conflict ledger of site b lost 2 records'
              description: What merges discarded could not all be kept. 'client conflicts list' shows what is left; raise Replication:MaxConflicts or Replication:ConflictsPerGrain, or keep both sites from writing the same fields.
      - { eval_time: 3m, alertname: ReplicationEventsMissing, exp_alerts: [] }
      - eval_time: 7m
        alertname: ReplicationEventsMissing
        exp_alerts:
          - exp_labels: { site: b, origin: a, severity: warning }
            exp_annotations:
              runbook: docs/alerts.md#replicationeventsmissing
              summary: 'Events of site a were missing at site b'
              description: The hub lost or trimmed them before they were read. Their state is asked for over the site link; 'client verify' says when the sites are the same again.
      - eval_time: 8m
        alertname: ReplicationStoreNotPowerSafe
        exp_alerts:
          - exp_labels: { site: b, severity: warning }
            exp_annotations:
              runbook: docs/alerts.md#replicationstorenotpowersafe
              summary: 'The store of site b acknowledges before it flushes'
              description: A loss of power takes acknowledged writes, and how many cannot be known. Set appendfsync always (Redis) or commit wait (Garnet).
      - { eval_time: 10m, alertname: ReplicationTombstonesNotCollected, exp_alerts: [] }
      - eval_time: 15m
        alertname: ReplicationTombstonesNotCollected
        exp_alerts:
          - exp_labels: { site: a, severity: warning }
            exp_annotations:
              runbook: docs/alerts.md#replicationtombstonesnotcollected
              summary: 'Site a cannot forget emptied grains for 2h 0m 0s'
              description: A registered site does not confirm them, so they take space. Bring it back, or, when it will not come back, remove it with 'client sites remove'.
      - { eval_time: 3m, alertname: ReplicationParkedNearlyFull, exp_alerts: [] }
      - eval_time: 6m
        alertname: ReplicationParkedNearlyFull
        exp_alerts:
          - exp_labels: { site: b, severity: critical }
            exp_annotations:
              runbook: docs/alerts.md#replicationparkednearlyfull
              summary: 'A partition of site b has 90% of the events that may be parked'
              description: At 100 % the partition stands still until some are replayed or dropped.
      - eval_time: 10m
        alertname: ReplicationLagHigh
        exp_alerts:
          - exp_labels: { site: b, origin: a, severity: warning }
            exp_annotations:
              runbook: docs/alerts.md#replicationlaghigh
              summary: 'What site a writes is at site b after 9.9s (99th percentile)'
              description: By the origin's clock; look at the clocks too.
      - { eval_time: 6m, alertname: ReplicationStateNotReceived, exp_alerts: [] }
      - eval_time: 10m
        alertname: ReplicationStateNotReceived
        exp_alerts:
          - exp_labels: { site: a, origin: b, severity: warning }
            exp_annotations:
              runbook: docs/alerts.md#replicationstatenotreceived
              summary: 'Site a waits for the state of 8 partitions of site b'
              description: The site link is away, or some of that state is refused (written by newer code, or by a clock far ahead).
      - { eval_time: 4m, alertname: ReplicationLossAtStake, exp_alerts: [] }
      - eval_time: 6m
        alertname: ReplicationLossAtStake
        exp_alerts:
          - exp_labels: { site: a, severity: warning }
            exp_annotations:
              runbook: docs/alerts.md#replicationlossatstake
              summary: 'Losing site a now would lose 1200 grains and events'
              description: Acknowledged there and not known to be at the other site. 'client replication status' has it by grain type.
      - { eval_time: 3m, alertname: ReplicationEventsRefused, exp_alerts: [] }
      - eval_time: 6m
        alertname: ReplicationEventsRefused
        exp_alerts:
          - exp_labels: { site: b, origin: a, reason: Forged, severity: critical }
            exp_annotations:
              runbook: docs/alerts.md#replicationeventsrefused
              summary: 'Site b refused events of site a: Forged'
              description: UnknownKey means that a key change has not reached all silos, and the partition waits. Forged or misplaced events come from somebody who may write to the hub and should not.
