# promtool test rules ownership.test.yml
rule_files: [ownership.yml]
evaluation_interval: 15s
tests:
  - interval: 15s
    input_series:
      - { series: 'activeactive_strong_groups_unowned{site="a",instance="a-1"}', values: '0 0 5x10' }
      - { series: 'activeactive_strong_groups_unowned{site="a",instance="a-2"}', values: '0 0 5x10' }
      - { series: 'activeactive_strong_groups_unowned{site="b",instance="b-1"}', values: '7x12' }
      - { series: 'activeactive_strong_groups_unowned{site="b",instance="b-2"}', values: '0x12' }
      - { series: 'activeactive_strong_groups_alone{site="b",instance="b-1"}', values: '3x40' }
      - { series: 'activeactive_strong_groups_alone{site="b",instance="b-2"}', values: '4x40' }
      - { series: 'activeactive_strong_lease_late_total{site="a",instance="a-1"}', values: '0x8 4x30' }
      - { series: 'activeactive_strong_lease_late_total{site="a",instance="a-2"}', values: '0x8 1x30' }
      - { series: 'activeactive_strong_machine_failures_total{site="b",instance="b-2"}', values: '0x4 1x8' }
      - { series: 'activeactive_strong_closed_total{site="a",instance="a-1",reason="LeaseLapsed"}', values: '0x4 32x30' }
      - { series: 'activeactive_strong_closed_total{site="b",instance="b-1",reason="HandedOver"}', values: '0x4 64x30' }
      - { series: 'activeactive_strong_store_failures_total{site="a",instance="a-1"}', values: '0+60x40' }
      - { series: 'activeactive_strong_operations_total{site="b",instance="b-1",outcome="refused"}', values: '0+30x60' }
      - { series: 'activeactive_strong_operations_total{site="a",instance="a-1",outcome="applied"}', values: '0+3000x60' }
      - { series: 'activeactive_strong_transactions_unfinished{site="a",instance="a-1"}', values: '2x40' }
      - { series: 'activeactive_strong_transactions_unfinished{site="b",instance="b-1"}', values: '9x8 0x32' }
      - { series: 'activeactive_strong_far_lag_seconds{site="a",instance="a-1"}', values: '0+15x40' }
      - { series: 'activeactive_strong_far_lag_seconds{site="b",instance="b-1"}', values: '0.5x40' }
    alert_rule_test:
      - { eval_time: 1m, alertname: FarSiteBehind, exp_alerts: [] }
      - eval_time: 2m
        alertname: FarSiteBehind
        exp_alerts:
          - exp_labels: { site: a, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#farsitebehind
              summary: 'The far site lacks the strong writes of site a of the last 120 s'
              description: They would be lost with the city. 'activeactive far status' says how many they are, and why the far site does not follow.
      - eval_time: 6m
        alertname: TransactionsUnfinished
        exp_alerts:
          - exp_labels: { site: a, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#transactionsunfinished
              summary: 'Coordinators in site a cannot notify 2 participants of a commit'
              description: Nothing is lost. The participants' group has no owner, or their grain cannot be activated. The log of the coordinator's silo names them.
      - { eval_time: 45s, alertname: OwnershipGroupsUnowned, exp_alerts: [] }
      - eval_time: 75s
        alertname: OwnershipGroupsUnowned
        exp_alerts:
          - exp_labels: { site: a, severity: critical }
            exp_annotations:
              runbook: docs/reference/alerts.md#ownershipgroupsunowned
              summary: '5 groups have no live owner, according to site a'
              description: Their grains are not serving calls. A silo whose store is in a group's in-sync set takes it over automatically. If there is none, 'activeactive take-over' reports what may be lost.
      - { eval_time: 4m, alertname: OwnershipGroupsInOneStore, exp_alerts: [] }
      - eval_time: 6m
        alertname: OwnershipGroupsInOneStore
        exp_alerts:
          - exp_labels: { site: b, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#ownershipgroupsinonestore
              summary: '7 groups of site b are only in its own store'
              description: A second failure would stop them or lose acknowledged writes. The other site's store or the site link is down. The in-sync set recovers automatically once it is back.
      - { eval_time: 2m, alertname: OwnershipLeaseNearlyOver, exp_alerts: [] }
      - eval_time: 8m
        alertname: OwnershipLeaseNearlyOver
        exp_alerts:
          - exp_labels: { site: a, instance: a-1, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#ownershipleasenearlyover
              summary: 'Silo a-1 renewed its lease just before expiry 4 times'
              description: The arbiter is slow or the silo is pausing. Calls wait whenever its lease lapses.
      - eval_time: 3m
        alertname: OwnershipMachineFailed
        exp_alerts:
          - exp_labels: { site: b, instance: b-2, severity: critical }
            exp_annotations:
              runbook: docs/reference/alerts.md#ownershipmachinefailed
              summary: 'The ownership state machine on b-2 failed and restarted'
              description: This is a bug. The silo released its groups, and nothing was wrongly acknowledged. Keep the silo's log.
      - { eval_time: 1m, alertname: OwnershipChangesOften, exp_alerts: [] }
      # Fires the first time a silo loses its groups.
      - eval_time: 8m
        alertname: OwnershipChangesOften
        exp_alerts:
          - exp_labels: { site: a, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#ownershipchangesoften
              summary: 'Site a lost ownership of a group 32 times in ten minutes'
              description: Callers wait each time. Check the arbiter, silo pauses and clock drift.
      - { eval_time: 1m, alertname: OwnershipStoreSilent, exp_alerts: [] }
      - eval_time: 5m
        alertname: OwnershipStoreSilent
        exp_alerts:
          - exp_labels: { site: a, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#ownershipstoresilent
              summary: '4.0 store requests per second from site a go unanswered'
              description: The silo's log names the store. Writes wait for it until it leaves the in-sync set.
      - eval_time: 9m
        alertname: OwnershipWritesRefused
        exp_alerts:
          - exp_labels: { site: b, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#ownershipwritesrefused
              summary: 'Site b is rejecting 2.0 strong state operations per second'
              description: They were not applied. A few are normal when ownership changes; a sustained rate is not.

  - interval: 10m
    input_series:
      - { series: 'activeactive_strong_arbiter_not_compacted_total{site="a",instance="a-1"}', values: '0+1x24' }
      # A brief arbiter outage.
      - { series: 'activeactive_strong_arbiter_not_compacted_total{site="b",instance="b-1"}', values: '0 1 2x23' }
    alert_rule_test:
      - { eval_time: 1h, alertname: OwnershipArbiterFillsUp, exp_alerts: [] }
      - eval_time: 3h
        alertname: OwnershipArbiterFillsUp
        exp_alerts:
          - exp_labels: { site: a, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#ownershiparbiterfillsup
              summary: 'Site a cannot compact etcd'
              description: etcd will be full within weeks, and leases then cannot be renewed. The silo's log says why. Usually the Arbiter:UserName user lacks the root role.

  - interval: 10s
    input_series:
      - { series: 'activeactive_strong_arbiter_away{site="a",instance="a-1"}', values: '0 1x12' }
      # A stall.
      - { series: 'activeactive_strong_arbiter_away{site="b",instance="b-1"}', values: '0x11 1 0' }
    alert_rule_test:
      - eval_time: 2m
        alertname: OwnershipArbiterAway
        exp_alerts:
          - exp_labels: { site: a, severity: critical }
            exp_annotations:
              runbook: docs/reference/alerts.md#ownershiparbiteraway
              summary: 'Silos of site a cannot renew their leases at the arbiter'
              description: No owner can change, so a second fault would now stop strong state. Restart no silo or store until the arbiter has its quorum and free space again.

  - name: a drill that has just run is named, and what was counted is a whole number
    interval: 70s
    input_series:
      - { series: 'activeactive_strong_closed_total{site="a",reason="LeaseOver"}', values: '0+5x12' }
      - { series: 'activeactive_drill_running{site="a",drill="site-loss"}', values: '_x6 1 1 stale' }
      - { series: 'activeactive_drill_running{site="b",drill="site-loss"}', values: '_x6 1 1 stale' }
    alert_rule_test:
      - eval_time: 12m
        alertname: OwnershipChangesOften
        exp_alerts:
          - exp_labels: { severity: warning, site: a }
            exp_annotations:
              runbook: docs/reference/alerts.md#ownershipchangesoften
              summary: 'Site a lost ownership of a group 43 times in ten minutes (the drill site-loss may be the cause)'
              description: Callers wait each time. Check the arbiter, silo pauses and clock drift.

  - interval: 15s
    input_series:
      - { series: 'activeactive_strong_outbox_parked{site="a",instance="a-1"}', values: '0x4 3x12' }
      - { series: 'activeactive_strong_outbox_late_seconds{site="a",instance="a-1"}', values: '100x4 130x12' }
      - { series: 'activeactive_strong_outbox_fill{site="a",instance="a-1"}', values: '0.7x4 0.9x12' }
    alert_rule_test:
      - { eval_time: 90s, alertname: SubscriberParked, exp_alerts: [] }
      - eval_time: 3m
        alertname: SubscriberParked
        exp_alerts:
          - exp_labels: { severity: warning, site: a }
            exp_annotations:
              runbook: docs/reference/alerts.md#subscriberparked
              summary: 'Site a has parked events for a subscriber that keeps failing'
              description: Nothing is lost. 'activeactive outbox list' says why; after a fix, run 'activeactive outbox replay'.
      - { eval_time: 90s, alertname: SubscriberLate, exp_alerts: [] }
      - eval_time: 3m
        alertname: SubscriberLate
        exp_alerts:
          - exp_labels: { severity: warning, site: a }
            exp_annotations:
              runbook: docs/reference/alerts.md#subscriberlate
              summary: 'Events of the outbox have waited in site a for more than two minutes'
              description: Their subscriber is slow, failing or out of reach. 'activeactive outbox list' says which.
      - { eval_time: 90s, alertname: SubscriberBacklogFull, exp_alerts: [] }
      - eval_time: 3m
        alertname: SubscriberBacklogFull
        exp_alerts:
          - exp_labels: { severity: critical, site: a }
            exp_annotations:
              runbook: docs/reference/alerts.md#subscriberbacklogfull
              summary: 'A backlog of the outbox in site a is nearly full'
              description: When it is full, changes that publish to its subscriber are refused. 'activeactive outbox list' says why it waits.

  - interval: 15s
    input_series:
      - { series: 'activeactive_strong_stream_backlog_fill{site="a",instance="a-1"}', values: '0.7x4 0.9x12' }
      - { series: 'activeactive_strong_waiting_fill{site="a",instance="a-1"}', values: '0.7x4 0.9x12' }
      - { series: 'activeactive_strong_dropped_total{site="a",instance="a-1",kind="stream event"}', values: '0x4 1x12' }
    alert_rule_test:
      - { eval_time: 1m, alertname: StreamBacklogFull, exp_alerts: [] }
      - eval_time: 3m
        alertname: StreamBacklogFull
        exp_alerts:
          - exp_labels: { severity: warning, site: a }
            exp_annotations:
              runbook: docs/reference/alerts.md#streambacklogfull
              summary: 'The backlog of a stream in site a is nearly full'
              description: When it is full, its publishers wait. A subscriber is slow or out of reach.
      - { eval_time: 1m, alertname: WorkPilesUp, exp_alerts: [] }
      - eval_time: 3m
        alertname: WorkPilesUp
        exp_alerts:
          - exp_labels: { severity: critical, site: a }
            exp_annotations:
              runbook: docs/reference/alerts.md#workpilesup
              summary: 'A silo in site a has little room left for work that waits'
              description: Then calls are refused, and one-way calls are lost. Check the stores, the site link and the groups' owners.
      - { eval_time: 1m, alertname: WorkDropped, exp_alerts: [] }
      - eval_time: 3m
        alertname: WorkDropped
        exp_alerts:
          - exp_labels: { severity: critical, site: a, kind: stream event }
            exp_annotations:
              runbook: docs/reference/alerts.md#workdropped
              summary: 'Site a may have lost work that nobody waited for: stream event'
              description: It is not repeated. The silos' logs name the grains and streams.

  - interval: 1m
    input_series:
      - { series: 'activeactive_strong_differing{site="a",instance="a-1"}', values: '0 0 3x5' }
      - { series: 'activeactive_strong_repaired_total{site="a",instance="a-1"}', values: '0 0 3x5' }
      - { series: 'activeactive_strong_kept_total{site="a",instance="a-1"}', values: '0 0 1x5' }
    alert_rule_test:
      - { eval_time: 1m, alertname: StrongCopiesDiffer, exp_alerts: [] }
      - eval_time: 4m
        alertname: StrongCopiesDiffer
        exp_alerts:
          - exp_labels: { site: a, severity: critical }
            exp_annotations:
              runbook: docs/reference/alerts.md#strongcopiesdiffer
              summary: 'Site a has strong state in which the stores differ'
              description: One copy is wrong. 'activeactive repair' mends it, or names what needs your choice.
      - { eval_time: 1m, alertname: StrongStateRepaired, exp_alerts: [] }
      - eval_time: 4m
        alertname: StrongStateRepaired
        exp_alerts:
          - exp_labels: { site: a, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#strongstaterepaired
              summary: 'Site a has repaired strong state that a store had lost or damaged'
              description: Find out who changes that store, and run 'activeactive repair' for the rest.
      - { eval_time: 1m, alertname: StrongStateKept, exp_alerts: [] }
      - eval_time: 4m
        alertname: StrongStateKept
        exp_alerts:
          - exp_labels: { site: a, severity: critical }
            exp_annotations:
              runbook: docs/reference/alerts.md#strongstatekept
              summary: 'Site a has two copies of a state that was written as new'
              description: The silo's log names both. Merge them, and clear the older one.
