# promtool test rules paths.test.yml
rule_files: [paths.yml]
evaluation_interval: 30s
tests:
  - interval: 30s
    input_series:
      - { series: 'activeactive_traffic_site_up{site="a",instance="gateway-a",activeactive_site="b"}', values: '1 1 0x18' }
      - { series: 'activeactive_traffic_site_up{site="b",instance="gateway-b",activeactive_site="b"}', values: '1x9 0x10' }
      - { series: 'activeactive_traffic_site_store{site="a",instance="gateway-a",activeactive_site="a"}', values: '1x4 0x15' }
      - { series: 'activeactive_traffic_site_store{site="a",instance="gateway-a",activeactive_site="b"}', values: '1x20' }
      - { series: 'activeactive_traffic_refusals_total{site="a",instance="gateway-a",activeactive_site="a"}', values: '0+150x20' }
      - { series: 'activeactive_traffic_failovers_total{site="a",instance="gateway-a",activeactive_site="b",activeactive_reason="unavailable"}', values: '0x9 1x10' }
      - { series: 'activeactive_traffic_failovers_total{site="a",instance="gateway-a",activeactive_site="a",activeactive_reason="overloaded"}', values: '0+9x20' }
      - { series: 'activeactive_traffic_fill{site="a",instance="gateway-a",activeactive_site="a"}', values: '0.02 0.84x19' }
      - { series: 'activeactive_traffic_failures_total{site="a",instance="gateway-a",activeactive_site="a",activeactive_outcome="unknown"}', values: '0+15x20' }
      - { series: 'activeactive_traffic_failures_total{site="a",instance="gateway-a",activeactive_site="b",activeactive_outcome="not-applied"}', values: '0+15x20' }
      - { series: 'activeactive_sitelink_connected{site="a",instance="a-1",peer="b"}', values: '1x20' }
      - { series: 'activeactive_sitelink_connected{site="a",instance="a-2",peer="b"}', values: '0x20' }
      - { series: 'activeactive_sitelink_connected{site="b",instance="b-1",peer="a"}', values: '1 0x19' }
      - { series: 'activeactive_sitelink_fill{site="a",instance="a-1",peer="b"}', values: '0 0.9x19' }
      - { series: 'activeactive_sitelink_refused_total{site="a",instance="a-1",reason="Certificate"}', values: '0x9 1x10' }
      # Test time starts in 1970.
      - { series: 'activeactive_sitelink_certificate_end_seconds{site="a",instance="a-1"}', values: '1728600x40' }
      - { series: 'activeactive_sitelink_certificate_end_seconds{site="b",instance="b-1"}', values: '2592000x40' }
      - { series: 'activeactive_tls_certificate_end_seconds{site="a",instance="a-1",use="service"}', values: '1728600x40' }
      - { series: 'activeactive_tls_certificate_end_seconds{site="a",instance="a-1",use="arbiter"}', values: '2592000x40' }
      - { series: 'activeactive_operators_refused_total{site="a",instance="gateway-a",reason="credential"}', values: '0+2x20' }
      - { series: 'activeactive_operators_refused_total{site="a",instance="gateway-a",reason="role"}', values: '0x9 2x10' }
      - { series: 'activeactive_hub_produce_failures_total{site="a",instance="a-1",provider="replication",outcome="Unknown"}', values: '0x4 0+3x15' }
      - { series: 'activeactive_hub_read_failures_total{site="b",instance="b-1",provider="replication-a",partition="3"}', values: '0+1x20' }
      # A one-off failure: a broker restarted.
      - { series: 'activeactive_hub_produce_failures_total{site="b",instance="b-1",provider="once",outcome="Unknown"}', values: '0x3 1x17' }
      - { series: 'activeactive_hub_read_failures_total{site="a",instance="a-1",provider="once",partition="3"}', values: '0x3 1x17' }
      - { series: 'activeactive_hub_lag_events{site="b",instance="b-1",provider="replication-a",partition="3"}', values: '90000x20' }
      - { series: 'activeactive_hub_lag_events{site="b",instance="b-2",provider="replication-a",partition="4"}', values: '60000x20' }
      - { series: 'activeactive_hub_cache_fill{site="b",instance="b-1",provider="replication-a",partition="3"}', values: '1.02x20' }
      - { series: 'activeactive_hub_undeliverable_total{site="b",instance="b-1",provider="orders",partition="0"}', values: '0x9 1x10' }
    alert_rule_test:
      - { eval_time: 4m, alertname: TrafficSiteNotServing, exp_alerts: [] }
      - eval_time: 5m
        alertname: TrafficSiteNotServing
        exp_alerts:
          - exp_labels: { activeactive_site: b, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#trafficsitenotserving
              summary: 'Site b is reachable but not serving calls; they fail over to other sites'
              description: Callers are not affected yet. 'activeactive status' gives the cause. Check the site's store first.
      - { eval_time: 2m, alertname: StoreTakesNoWrites, exp_alerts: [] }
      - eval_time: 4m
        alertname: StoreTakesNoWrites
        exp_alerts:
          - exp_labels: { activeactive_site: a, severity: critical }
            exp_annotations:
              runbook: docs/reference/alerts.md#storetakesnowrites
              summary: 'The store of site a is not accepting writes'
              description: The other site serves its callers. 'activeactive doctor' gives the cause and the fix.
      - { eval_time: 4m, alertname: TrafficSiteDown, exp_alerts: [] }
      - eval_time: 4m
        alertname: TrafficSitePartlyDown
        exp_alerts:
          - exp_labels: { activeactive_site: b, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#trafficsitepartlydown
              summary: 'Only some gateways can reach site b'
              description: A network path is down, not the site. Run 'activeactive status' against each gateway to see which are affected.
      - eval_time: 6m
        alertname: TrafficSiteDown
        exp_alerts:
          - exp_labels: { activeactive_site: b, severity: critical }
            exp_annotations:
              runbook: docs/reference/alerts.md#trafficsitedown
              summary: 'No gateway can reach site b'
              description: The other site serves its callers and takes over strong state. Writes it had not yet replicated are missing there until it returns.
      - eval_time: 6m
        alertname: TrafficShed
        exp_alerts:
          - exp_labels: { activeactive_site: a, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#trafficshed
              summary: 'Gateways are shedding 5.0 calls per second to site a'
              description: The limit on in-flight calls to the site has been reached. Add silos or shift traffic. Callers were told when to retry.
      - { eval_time: 30s, alertname: TrafficNearlyFull, exp_alerts: [] }
      - eval_time: 2m
        alertname: TrafficNearlyFull
        exp_alerts:
          - exp_labels: { instance: gateway-a, activeactive_site: a, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#trafficnearlyfull
              summary: 'gateway-a is at 84% of its limit for in-flight calls to site a'
              description: At 100% it sheds calls. The site is responding slowly or is overloaded.
      - eval_time: 8m
        alertname: TrafficOutcomesUnknown
        exp_alerts:
          - exp_labels: { activeactive_site: a, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#trafficoutcomesunknown
              summary: '0.5 calls per second to site a end with an unknown outcome'
              description: A few are normal when a silo dies. A sustained rate means frozen silos or packet loss.
      - { eval_time: 1m, alertname: SiteLinkDown, exp_alerts: [] }
      - eval_time: 3m
        alertname: SiteLinkDown
        exp_alerts:
          - exp_labels: { site: b, peer: a, severity: critical }
            exp_annotations:
              runbook: docs/reference/alerts.md#sitelinkdown
              summary: 'No silo in site b can reach site a'
              description: Strong state continues on one store, and replicated state is not being compared. Check the network, then the certificates' validity dates.
      - eval_time: 3m
        alertname: SiteLinkNearlyFull
        exp_alerts:
          - exp_labels: { site: a, peer: b, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#sitelinknearlyfull
              summary: 'A send queue from site a to site b is 90% full'
              description: At 100% new requests are rejected. The path lacks bandwidth or is losing packets.
      - { eval_time: 4m, alertname: SiteLinkRefused, exp_alerts: [] }
      - eval_time: 6m
        alertname: SiteLinkRefused
        exp_alerts:
          - exp_labels: { site: a, reason: Certificate, severity: critical }
            exp_annotations:
              runbook: docs/reference/alerts.md#sitelinkrefused
              summary: 'Site a rejected connections from another site: Certificate'
              description: A certificate has expired or is from the wrong CA, a site is configured with another site's id, or someone unauthorized is trying to connect.
      - { eval_time: 9m, alertname: SiteLinkCertificateEnds, exp_alerts: [] }
      - eval_time: 10m
        alertname: SiteLinkCertificateEnds
        exp_alerts:
          - exp_labels: { site: a, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#sitelinkcertificateends
              summary: 'The site link certificate of site a expires in 20d 0h 0m 0s'
              description: It should have been renewed by now. Once it expires, the sites reject each other's connections.
      - eval_time: 10m
        alertname: CertificateEnds
        exp_alerts:
          - exp_labels: { site: a, use: service, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#certificateends
              summary: 'A certificate of site a (service) expires in 20d 0h 0m 0s'
              description: It should have been renewed by now. Once it expires, new connections are rejected.
      - eval_time: 10m
        alertname: OperatorsRefused
        exp_alerts:
          - exp_labels: { site: a, reason: credential, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#operatorsrefused
              summary: 'Site a keeps rejecting operator requests (credential)'
              description: A script is using an old key, or someone is guessing credentials. The logs have the source addresses.
      - { eval_time: 2m, alertname: HubNotWritten, exp_alerts: [] }
      - eval_time: 6m
        alertname: HubNotWritten
        exp_alerts:
          - exp_labels: { site: a, provider: replication, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#hubnotwritten
              summary: 'Site a cannot write to its hub (replication)'
              description: New writes wait in the outbox. The silo's log has the hub's error.
      - eval_time: 6m
        alertname: HubNotRead
        exp_alerts:
          - exp_labels: { site: b, provider: replication-a, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#hubnotread
              summary: 'Site b cannot read from a hub (replication-a)'
              description: The other site's writes are not arriving. They will be read later, or fetched as state if the hub trims them first.
      - eval_time: 6m
        alertname: HubReaderBehind
        exp_alerts:
          - exp_labels: { site: b, provider: replication-a, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#hubreaderbehind
              summary: 'Site b is 150000 events behind on a hub (replication-a)'
              description: Events are arriving faster than they are applied. Any that exceed the hub's retention before they are read are fetched as state.
      - eval_time: 6m
        alertname: HubCacheFull
        exp_alerts:
          - exp_labels: { site: b, provider: replication-a, severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#hubcachefull
              summary: 'Site b is reading events faster than it applies them (replication-a)'
              description: A partition's cache is full, which pauses reading. Check the site's store.
      - { eval_time: 4m, alertname: HubEventsRefusedForLong, exp_alerts: [] }
      - eval_time: 6m
        alertname: HubEventsRefusedForLong
        exp_alerts:
          - exp_labels: { site: b, provider: orders, severity: critical }
            exp_annotations:
              runbook: docs/reference/alerts.md#hubeventsrefusedforlong
              summary: 'Site b keeps rejecting events from a hub (orders)'
              description: Their partition is blocked. The silo's log says why; for replicated state, so does 'activeactive replication parked'.

  - name: one write near a limit warns, and the warning ends by itself
    interval: 1m
    input_series:
      - { series: 'activeactive_limits_near_total{site="a",setting="Strong:MaxStateBytes"}', values: '0x4 1x30' }
      - { series: 'activeactive_limits_near_total{site="a",setting="Store:MaxStateBytes"}', values: '0x35' }
    alert_rule_test:
      - { eval_time: 4m, alertname: LimitNearlyReached, exp_alerts: [] }
      - eval_time: 6m
        alertname: LimitNearlyReached
        exp_alerts:
          - exp_labels: { site: a, setting: 'Strong:MaxStateBytes', severity: warning }
            exp_annotations:
              runbook: docs/reference/alerts.md#limitnearlyreached
              summary: 'Site a has used 80 % or more of Strong:MaxStateBytes'
              description: At 100 % writes are refused. Run activeactive doctor, which names the grain.
      - { eval_time: 25m, alertname: LimitNearlyReached, exp_alerts: [] }
