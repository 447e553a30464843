# Strong state. Each silo reports the groups it holds, so a site's figure is the sum. Figures about all groups come from every silo, and the most up-to-date one counts.
groups:
  - name: ownership
    rules:
      - alert: OwnershipGroupsUnowned
        expr: min by (site) (activeactive_strong_groups_unowned) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          runbook: docs/reference/alerts.md#ownershipgroupsunowned
          summary: '{{ $value | printf "%.0f" }} groups have no live owner, according to site {{ $labels.site }}{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: Their grains are not serving calls. A silo whose store is in a group's in-sync set takes it over automatically. If there is none, 'activeactive take-over' reports what may be lost.

      - alert: OwnershipArbiterAway
        expr: sum by (site) (activeactive_strong_arbiter_away) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          runbook: docs/reference/alerts.md#ownershiparbiteraway
          summary: 'Silos of site {{ $labels.site }} cannot renew their leases at the arbiter{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: No owner can change, so a second fault would now stop strong state. Restart no silo or store until the arbiter has its quorum and free space again.

      - alert: OwnershipGroupsInOneStore
        expr: sum by (site) (activeactive_strong_groups_alone) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#ownershipgroupsinonestore
          summary: '{{ $value | printf "%.0f" }} groups of site {{ $labels.site }} are only in its own store{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: A second failure would stop them or lose acknowledged writes. The other site's store or the site link is down. The in-sync set recovers automatically once it is back.

      - alert: FarSiteBehind
        expr: max by (site) (activeactive_strong_far_lag_seconds) > 30
        for: 1m
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#farsitebehind
          summary: 'The far site lacks the strong writes of site {{ $labels.site }} of the last {{ $value | printf "%.0f" }} s{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: They would be lost with the city. 'activeactive far status' says how many they are, and why the far site does not follow.

      - alert: StrongCopiesDiffer
        expr: sum by (site) (activeactive_strong_differing) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          runbook: docs/reference/alerts.md#strongcopiesdiffer
          summary: 'Site {{ $labels.site }} has strong state in which the stores differ{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: One copy is wrong. 'activeactive repair' mends it, or names what needs your choice.

      - alert: StrongStateRepaired
        expr: sum by (site) (increase(activeactive_strong_repaired_total[15m])) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#strongstaterepaired
          summary: 'Site {{ $labels.site }} has repaired strong state that a store had lost or damaged{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: Find out who changes that store, and run 'activeactive repair' for the rest.

      - alert: StrongStateKept
        expr: sum by (site) (increase(activeactive_strong_kept_total[15m])) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          runbook: docs/reference/alerts.md#strongstatekept
          summary: 'Site {{ $labels.site }} has two copies of a state that was written as new{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: The silo's log names both. Merge them, and clear the older one.

      - alert: TransactionsUnfinished
        expr: sum by (site) (activeactive_strong_transactions_unfinished) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#transactionsunfinished
          summary: 'Coordinators in site {{ $labels.site }} cannot notify {{ $value | printf "%.0f" }} participants of a commit{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: Nothing is lost. The participants' group has no owner, or their grain cannot be activated. The log of the coordinator's silo names them.

      - alert: OwnershipLeaseNearlyOver
        expr: sum by (site, instance) (increase(activeactive_strong_lease_late_total[10m])) > 2
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#ownershipleasenearlyover
          summary: 'Silo {{ $labels.instance }} renewed its lease just before expiry {{ $value | printf "%.0f" }} time{{ if ge $value 1.5 }}s{{ end }}{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: The arbiter is slow or the silo is pausing. Calls wait whenever its lease lapses.

      - alert: OwnershipChangesOften
        expr: sum by (site) (increase(activeactive_strong_closed_total{reason!="HandedOver"}[10m])) > 20
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#ownershipchangesoften
          summary: 'Site {{ $labels.site }} lost ownership of a group {{ $value | printf "%.0f" }} times in ten minutes{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: Callers wait each time. Check the arbiter, silo pauses and clock drift.

      - alert: OwnershipStoreSilent
        expr: sum by (site) (rate(activeactive_strong_store_failures_total[5m])) > 1
        for: 2m
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#ownershipstoresilent
          summary: '{{ $value | printf "%.1f" }} store requests per second from site {{ $labels.site }} go unanswered{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: The silo's log names the store. Writes wait for it until it leaves the in-sync set.

      - alert: OwnershipWritesRefused
        expr: sum by (site) (rate(activeactive_strong_operations_total{outcome="refused"}[5m])) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#ownershipwritesrefused
          summary: 'Site {{ $labels.site }} is rejecting {{ $value | printf "%.1f" }} strong state operations per second{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: They were not applied. A few are normal when ownership changes; a sustained rate is not.

      - alert: OwnershipMachineFailed
        expr: sum by (site, instance) (increase(activeactive_strong_machine_failures_total[15m])) > 0
        labels: { severity: critical }
        annotations:
          runbook: docs/reference/alerts.md#ownershipmachinefailed
          summary: 'The ownership state machine on {{ $labels.instance }} failed and restarted'
          description: This is a bug. The silo released its groups, and nothing was wrongly acknowledged. Keep the silo's log.

      - alert: OwnershipArbiterFillsUp
        expr: sum by (site) (increase(activeactive_strong_arbiter_not_compacted_total[1h])) > 2
        for: 1h
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#ownershiparbiterfillsup
          summary: 'Site {{ $labels.site }} cannot compact etcd'
          description: etcd will be full within weeks, and leases then cannot be renewed. The silo's log says why. Usually the Arbiter:UserName user lacks the root role.

      - alert: SubscriberParked
        expr: sum by (site) (activeactive_strong_outbox_parked) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#subscriberparked
          summary: 'Site {{ $labels.site }} has parked events for a subscriber that keeps failing'
          description: Nothing is lost. 'activeactive outbox list' says why; after a fix, run 'activeactive outbox replay'.

      - alert: SubscriberLate
        expr: max by (site) (activeactive_strong_outbox_late_seconds) > 120
        for: 1m
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#subscriberlate
          summary: 'Events of the outbox have waited in site {{ $labels.site }} for more than two minutes'
          description: Their subscriber is slow, failing or out of reach. 'activeactive outbox list' says which.

      - alert: SubscriberBacklogFull
        expr: max by (site) (activeactive_strong_outbox_fill) > 0.8
        for: 1m
        labels: { severity: critical }
        annotations:
          runbook: docs/reference/alerts.md#subscriberbacklogfull
          summary: 'A backlog of the outbox in site {{ $labels.site }} is nearly full'
          description: When it is full, changes that publish to its subscriber are refused. 'activeactive outbox list' says why it waits.

      - alert: StreamBacklogFull
        expr: max by (site) (activeactive_strong_stream_backlog_fill) > 0.8
        for: 1m
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#streambacklogfull
          summary: 'The backlog of a stream in site {{ $labels.site }} is nearly full'
          description: When it is full, its publishers wait. A subscriber is slow or out of reach.

      - alert: WorkPilesUp
        expr: max by (site) (activeactive_strong_waiting_fill) > 0.8
        labels: { severity: critical }
        annotations:
          runbook: docs/reference/alerts.md#workpilesup
          summary: 'A silo in site {{ $labels.site }} has little room left for work that waits'
          description: Then calls are refused, and one-way calls are lost. Check the stores, the site link and the groups' owners.

      - alert: WorkDropped
        expr: sum by (site, kind) (increase(activeactive_strong_dropped_total[15m])) > 0
        labels: { severity: critical }
        annotations:
          runbook: docs/reference/alerts.md#workdropped
          summary: 'Site {{ $labels.site }} may have lost work that nobody waited for: {{ $labels.kind }}'
          description: It is not repeated. The silos' logs name the grains and streams.
