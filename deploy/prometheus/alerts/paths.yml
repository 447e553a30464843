# Network paths: gateways to sites, silos to the other site's silos, silos to hubs. A fill metric is the fraction of a limit in use.
groups:
  - name: paths
    rules:
      - alert: TrafficSiteDown
        expr: max by (activeactive_site) (activeactive_traffic_site_up) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          runbook: docs/reference/alerts.md#trafficsitedown
          summary: 'No gateway can reach site {{ $labels.activeactive_site }}{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: The other site serves its callers and takes over strong state. Writes it had not yet replicated are missing there until it returns.

      - alert: StoreTakesNoWrites
        expr: max by (activeactive_site) (activeactive_traffic_site_store) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          runbook: docs/reference/alerts.md#storetakesnowrites
          summary: 'The store of site {{ $labels.activeactive_site }} is not accepting writes{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: The other site serves its callers. 'activeactive doctor' gives the cause and the fix.

      - alert: TrafficSitePartlyDown
        expr: min by (activeactive_site) (activeactive_traffic_site_up) == 0 and max by (activeactive_site) (activeactive_traffic_site_up) == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#trafficsitepartlydown
          summary: 'Only some gateways can reach site {{ $labels.activeactive_site }}{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: A network path is down, not the site. Run 'activeactive status' against each gateway to see which are affected.

      - alert: TrafficSiteNotServing
        expr: sum by (activeactive_site) (increase(activeactive_traffic_failovers_total{activeactive_reason=~"unavailable|unknown"}[5m])) > 0
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#trafficsitenotserving
          summary: 'Site {{ $labels.activeactive_site }} is reachable but not serving calls; they fail over to other sites{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: Callers are not affected yet. 'activeactive status' gives the cause. Check the site's store first.

      - alert: TrafficShed
        expr: sum by (activeactive_site) (rate(activeactive_traffic_refusals_total[5m])) > 1
        for: 1m
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#trafficshed
          summary: 'Gateways are shedding {{ $value | printf "%.1f" }} calls per second to site {{ $labels.activeactive_site }}{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: The limit on in-flight calls to the site has been reached. Add silos or shift traffic. Callers were told when to retry.

      - alert: TrafficNearlyFull
        expr: max by (instance, activeactive_site) (activeactive_traffic_fill) > 0.8
        for: 1m
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#trafficnearlyfull
          summary: '{{ $labels.instance }} is at {{ $value | humanizePercentage }} of its limit for in-flight calls to site {{ $labels.activeactive_site }}{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: At 100% it sheds calls. The site is responding slowly or is overloaded.

      - alert: TrafficOutcomesUnknown
        expr: sum by (activeactive_site) (rate(activeactive_traffic_failures_total{activeactive_outcome="unknown"}[5m])) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#trafficoutcomesunknown
          summary: '{{ $value | printf "%.1f" }} calls per second to site {{ $labels.activeactive_site }} end with an unknown outcome{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: A few are normal when a silo dies. A sustained rate means frozen silos or packet loss.

      - alert: SiteLinkDown
        expr: max by (site, peer) (activeactive_sitelink_connected) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          runbook: docs/reference/alerts.md#sitelinkdown
          summary: 'No silo in site {{ $labels.site }} can reach site {{ $labels.peer }}{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: Strong state continues on one store, and replicated state is not being compared. Check the network, then the certificates' validity dates.

      - alert: SiteLinkNearlyFull
        expr: max by (site, peer) (activeactive_sitelink_fill) > 0.8
        for: 1m
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#sitelinknearlyfull
          summary: 'A send queue from site {{ $labels.site }} to site {{ $labels.peer }} is {{ $value | humanizePercentage }} full{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: At 100% new requests are rejected. The path lacks bandwidth or is losing packets.

      - alert: SiteLinkRefused
        expr: sum by (site, reason) (increase(activeactive_sitelink_refused_total[10m])) > 0
        labels: { severity: critical }
        annotations:
          runbook: docs/reference/alerts.md#sitelinkrefused
          summary: 'Site {{ $labels.site }} rejected connections from another site: {{ $labels.reason }}'
          description: A certificate has expired or is from the wrong CA, a site is configured with another site's id, or someone unauthorized is trying to connect.

      - alert: SiteLinkCertificateEnds
        expr: min by (site) (activeactive_sitelink_certificate_end_seconds) - time() < 21 * 86400
        for: 10m
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#sitelinkcertificateends
          summary: 'The site link certificate of site {{ $labels.site }} expires in {{ $value | humanizeDuration }}'
          description: It should have been renewed by now. Once it expires, the sites reject each other's connections.

      - alert: CertificateEnds
        expr: min by (site, use) (activeactive_tls_certificate_end_seconds) - time() < 21 * 86400
        for: 10m
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#certificateends
          summary: 'A certificate of site {{ $labels.site }} ({{ $labels.use }}) expires in {{ $value | humanizeDuration }}'
          description: It should have been renewed by now. Once it expires, new connections are rejected.

      - alert: OperatorsRefused
        expr: sum by (site, reason) (increase(activeactive_operators_refused_total[10m])) > 10
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#operatorsrefused
          summary: 'Site {{ $labels.site }} keeps rejecting operator requests ({{ $labels.reason }})'
          description: A script is using an old key, or someone is guessing credentials. The logs have the source addresses.

      - alert: LimitNearlyReached
        expr: sum by (site, setting) (increase(activeactive_limits_near_total[15m])) > 0
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#limitnearlyreached
          summary: 'Site {{ $labels.site }} has used 80 % or more of {{ $labels.setting }}'
          description: At 100 % writes are refused. Run activeactive doctor, which names the grain.

      - alert: HubNotWritten
        expr: sum by (site, provider) (rate(activeactive_hub_produce_failures_total[1m])) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#hubnotwritten
          summary: 'Site {{ $labels.site }} cannot write to its hub ({{ $labels.provider }}){{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: New writes wait in the outbox. The silo's log has the hub's error.

      - alert: HubNotRead
        expr: sum by (site, provider) (rate(activeactive_hub_read_failures_total[1m])) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#hubnotread
          summary: 'Site {{ $labels.site }} cannot read from a hub ({{ $labels.provider }}){{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: The other site's writes are not arriving. They will be read later, or fetched as state if the hub trims them first.

      - alert: HubReaderBehind
        expr: sum by (site, provider) (activeactive_hub_lag_events) > 100000
        for: 5m
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#hubreaderbehind
          summary: 'Site {{ $labels.site }} is {{ $value | printf "%.0f" }} events behind on a hub ({{ $labels.provider }})'
          description: Events are arriving faster than they are applied. Any that exceed the hub's retention before they are read are fetched as state.

      - alert: HubCacheFull
        expr: max by (site, provider) (activeactive_hub_cache_fill) > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          runbook: docs/reference/alerts.md#hubcachefull
          summary: 'Site {{ $labels.site }} is reading events faster than it applies them ({{ $labels.provider }})'
          description: A partition's cache is full, which pauses reading. Check the site's store.

      - alert: HubEventsRefusedForLong
        expr: sum by (site, provider) (increase(activeactive_hub_undeliverable_total[10m])) > 0
        labels: { severity: critical }
        annotations:
          runbook: docs/reference/alerts.md#hubeventsrefusedforlong
          summary: 'Site {{ $labels.site }} keeps rejecting events from a hub ({{ $labels.provider }})'
          description: Their partition is blocked. The silo's log says why; for replicated state, so does 'activeactive replication parked'.
