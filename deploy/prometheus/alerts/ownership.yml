# Strong state. Each silo tells of the groups it holds, so that a site's figure is the sum; what is known of all groups is told by every silo, and the best informed counts.
groups:
  - name: ownership
    rules:
      - alert: OwnershipGroupsUnowned
        expr: min by (site) (activeactive_strong_groups_unowned) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          runbook: docs/alerts.md#ownershipgroupsunowned
          summary: '{{ $value | printf "%.0f" }} groups have no live owner, as site {{ $labels.site }} knows{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: What is in them takes no call. A silo whose store is in a group's in-sync set takes it over by itself; when there is none, 'operator take-over' says what may be lost.

      - alert: OwnershipGroupsInOneStore
        expr: sum by (site) (activeactive_strong_groups_alone) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          runbook: docs/alerts.md#ownershipgroupsinonestore
          summary: '{{ $value | printf "%.0f" }} groups of site {{ $labels.site }} are in its store only{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: Another loss would stop them, or lose what is acknowledged. The other site's store or the site link is away; the set is made whole by itself when it is back.

      - alert: TransactionsUnfinished
        expr: sum by (site) (activeactive_strong_transactions_unfinished) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          runbook: docs/alerts.md#transactionsunfinished
          summary: '{{ $value | printf "%.0f" }} states cannot be told of a commit by coordinators in site {{ $labels.site }}{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: Nothing is lost. Their group has no owner, or their grain cannot be activated; the log of the coordinator's silo names them.

      - alert: OwnershipLeaseNearlyOver
        expr: sum by (site, instance) (increase(activeactive_strong_lease_late_total[10m])) > 2
        labels: { severity: warning }
        annotations:
          runbook: docs/alerts.md#ownershipleasenearlyover
          summary: 'Silo {{ $labels.instance }} renewed its lease just before its end, {{ $value | printf "%.0f" }} time{{ if ge $value 1.5 }}s{{ end }}{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: The arbiter is slow or the silo pauses. A little later it would have held nothing any more.

      - alert: OwnershipChangesOften
        expr: sum by (site) (increase(activeactive_strong_closed_total{reason!="HandedOver"}[10m])) > 20
        labels: { severity: warning }
        annotations:
          runbook: docs/alerts.md#ownershipchangesoften
          summary: 'Site {{ $labels.site }} lost {{ $value | printf "%.0f" }} holds in ten minutes{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: Callers wait at every one. Look at the arbiter, at pauses of the silos, and at the clocks' rate.

      - alert: OwnershipStoreSilent
        expr: sum by (site) (rate(activeactive_strong_store_failures_total[5m])) > 1
        for: 2m
        labels: { severity: warning }
        annotations:
          runbook: docs/alerts.md#ownershipstoresilent
          summary: 'Stores do not answer site {{ $labels.site }}: {{ $value | printf "%.1f" }} requests a second{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: See which in the silo's log. Writes wait for it until it leaves the in-sync set.

      - alert: OwnershipWritesRefused
        expr: sum by (site) (rate(activeactive_strong_operations_total{outcome="refused"}[5m])) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          runbook: docs/alerts.md#ownershipwritesrefused
          summary: 'Site {{ $labels.site }} refuses {{ $value | printf "%.1f" }} operations on strong state a second{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: Known not applied. A few at every change of owner are in order; many for minutes are not.

      - alert: OwnershipMachineFailed
        expr: sum by (site, instance) (increase(activeactive_strong_machine_failures_total[15m])) > 0
        labels: { severity: critical }
        annotations:
          runbook: docs/alerts.md#ownershipmachinefailed
          summary: 'The ownership machine of {{ $labels.instance }} gave up and began anew'
          description: A bug. Nothing was acknowledged wrongly, what it held was closed. Keep the silo's log.

      - alert: OwnershipArbiterFillsUp
        expr: sum by (site) (increase(activeactive_strong_arbiter_not_compacted_total[1h])) > 2
        for: 1h
        labels: { severity: warning }
        annotations:
          runbook: docs/alerts.md#ownershiparbiterfillsup
          summary: 'Site {{ $labels.site }} cannot free etcd of what is old'
          description: Within weeks it is full, and then no lease is renewed. The silo's log says what is missing, most often the role root of Arbiter:UserName.
