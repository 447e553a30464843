# The ways between things: gateways to the sites, silos to the other site's silos, silos to the hubs. A fill is a share of the most that there may be.
groups:
  - name: paths
    rules:
      - alert: TrafficSiteDown
        expr: max by (activeactive_site) (activeactive_traffic_site_up) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          runbook: docs/alerts.md#trafficsitedown
          summary: 'No gateway reaches site {{ $labels.activeactive_site }}{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: Its callers are served by the other site. Replicated state of its own writes is missing there until it is back; strong state is taken over.

      - alert: StoreTakesNoWrites
        expr: max by (activeactive_site) (activeactive_traffic_site_store) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          runbook: docs/alerts.md#storetakesnowrites
          summary: 'The store of site {{ $labels.activeactive_site }} takes no writes{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: Its callers are served by the other site. 'client doctor' says why, and what to do.

      - alert: TrafficSitePartlyDown
        expr: min by (activeactive_site) (activeactive_traffic_site_up) == 0 and max by (activeactive_site) (activeactive_traffic_site_up) == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          runbook: docs/alerts.md#trafficsitepartlydown
          summary: 'Some gateways do not reach site {{ $labels.activeactive_site }}, and others do{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: A path is cut, and not the site. 'client status' at each gateway says who sees what.

      - alert: TrafficSiteNotServing
        expr: sum by (activeactive_site) (increase(activeactive_traffic_failovers_total{activeactive_reason=~"unavailable|unknown"}[5m])) > 0
        labels: { severity: warning }
        annotations:
          runbook: docs/alerts.md#trafficsitenotserving
          summary: 'Site {{ $labels.activeactive_site }} is reached and does not serve calls; other sites take them{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: Its callers notice nothing yet. 'client status' says why; look at its store first.

      - alert: TrafficShed
        expr: sum by (activeactive_site) (rate(activeactive_traffic_refusals_total[5m])) > 1
        for: 1m
        labels: { severity: warning }
        annotations:
          runbook: docs/alerts.md#trafficshed
          summary: 'Gateways refuse {{ $value | printf "%.1f" }} calls a second to site {{ $labels.activeactive_site }}{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: As many calls are under way to it as may be. Add silos, or shift load; callers were told when to try again.

      - alert: TrafficNearlyFull
        expr: max by (instance, activeactive_site) (activeactive_traffic_fill) > 0.8
        for: 1m
        labels: { severity: warning }
        annotations:
          runbook: docs/alerts.md#trafficnearlyfull
          summary: '{{ $labels.instance }} has {{ $value | humanizePercentage }} of the calls under way to site {{ $labels.activeactive_site }} that there may be{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: At 100 % it refuses more. Answers are slow, or the load is too much for the site.

      - alert: TrafficOutcomesUnknown
        expr: sum by (activeactive_site) (rate(activeactive_traffic_failures_total{activeactive_outcome="unknown"}[5m])) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          runbook: docs/alerts.md#trafficoutcomesunknown
          summary: '{{ $value | printf "%.1f" }} calls a second to site {{ $labels.activeactive_site }} end without a known outcome{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: Some at every lost silo are in order. For minutes, silos are frozen or the path loses what it carries.

      - alert: SiteLinkDown
        expr: max by (site, peer) (activeactive_sitelink_connected) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          runbook: docs/alerts.md#sitelinkdown
          summary: 'No silo of site {{ $labels.site }} reaches site {{ $labels.peer }}{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: Strong state goes on in one store, and replicated state is not compared. Look at the network, then at the certificates' dates.

      - alert: SiteLinkNearlyFull
        expr: max by (site, peer) (activeactive_sitelink_fill) > 0.8
        for: 1m
        labels: { severity: warning }
        annotations:
          runbook: docs/alerts.md#sitelinknearlyfull
          summary: 'A silo of site {{ $labels.site }} has {{ $value | humanizePercentage }} of what may wait to be sent to site {{ $labels.peer }}{{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: At 100 % further requests are refused. The path is too narrow or loses too much.

      - alert: SiteLinkRefused
        expr: sum by (site, reason) (increase(activeactive_sitelink_refused_total[10m])) > 0
        labels: { severity: critical }
        annotations:
          runbook: docs/alerts.md#sitelinkrefused
          summary: 'Site {{ $labels.site }} refused connections from another site: {{ $labels.reason }}'
          description: A certificate has expired or is of another authority, a site is configured as another one, or somebody knocks who should not.

      - alert: SiteLinkCertificateEnds
        expr: min by (site) (activeactive_sitelink_certificate_end_seconds) - time() < 21 * 86400
        for: 10m
        labels: { severity: warning }
        annotations:
          runbook: docs/alerts.md#sitelinkcertificateends
          summary: 'The certificate of site {{ $labels.site }} ends in {{ $value | humanizeDuration }}'
          description: It should have been renewed by now. When it ends, the sites refuse each other's connections.

      - alert: CertificateEnds
        expr: min by (site, use) (activeactive_tls_certificate_end_seconds) - time() < 21 * 86400
        for: 10m
        labels: { severity: warning }
        annotations:
          runbook: docs/alerts.md#certificateends
          summary: 'A certificate of site {{ $labels.site }} ({{ $labels.use }}) ends in {{ $value | humanizeDuration }}'
          description: It should have been renewed by now. When it ends, new connections are refused.

      - alert: OperatorsRefused
        expr: sum by (site, reason) (increase(activeactive_operators_refused_total[10m])) > 10
        labels: { severity: warning }
        annotations:
          runbook: docs/alerts.md#operatorsrefused
          summary: 'Site {{ $labels.site }} keeps refusing somebody as an operator ({{ $labels.reason }})'
          description: A script has an old key, or somebody guesses. The logs have the addresses.

      - alert: HubNotWritten
        expr: sum by (site, provider) (rate(activeactive_hub_produce_failures_total[1m])) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          runbook: docs/alerts.md#hubnotwritten
          summary: 'Site {{ $labels.site }} cannot write to its hub ({{ $labels.provider }}){{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: What is written meanwhile waits in the outbox. See the silo's log for the hub's answer.

      - alert: HubNotRead
        expr: sum by (site, provider) (rate(activeactive_hub_read_failures_total[1m])) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          runbook: docs/alerts.md#hubnotread
          summary: 'Site {{ $labels.site }} cannot read a hub ({{ $labels.provider }}){{ range query "max by (drill) (max_over_time(activeactive_drill_running[10m]))" }} (the drill {{ .Labels.drill }} may be the cause){{ end }}'
          description: What the other site writes does not arrive. It is read later, or, if the hub trims it before that, exchanged as state.

      - alert: HubReaderBehind
        expr: sum by (site, provider) (activeactive_hub_lag_events) > 100000
        for: 5m
        labels: { severity: warning }
        annotations:
          runbook: docs/alerts.md#hubreaderbehind
          summary: 'Site {{ $labels.site }} has {{ $value | printf "%.0f" }} events of a hub still to read ({{ $labels.provider }})'
          description: More comes in than is applied. What is older than the hub's retention when its turn comes is exchanged as state.

      - alert: HubCacheFull
        expr: max by (site, provider) (activeactive_hub_cache_fill) > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          runbook: docs/alerts.md#hubcachefull
          summary: 'Site {{ $labels.site }} applies events more slowly than it reads them ({{ $labels.provider }})'
          description: A partition's cache is full, and reading it pauses. Look at the site's store.

      - alert: HubEventsRefusedForLong
        expr: sum by (site, provider) (increase(activeactive_hub_undeliverable_total[10m])) > 0
        labels: { severity: critical }
        annotations:
          runbook: docs/alerts.md#hubeventsrefusedforlong
          summary: 'Events of a hub are refused again and again at site {{ $labels.site }} ({{ $labels.provider }})'
          description: Their partition stands still. The silo's log says why; of replicated state, 'client replication parked' does.
