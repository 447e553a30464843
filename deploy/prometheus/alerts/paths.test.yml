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
      # A test's time begins in 1970.
      - { series: 'activeactive_sitelink_certificate_end_seconds{site="a",instance="a-1"}', values: '1728600x40' }
      - { series: 'activeactive_sitelink_certificate_end_seconds{site="b",instance="b-1"}', values: '2592000x40' }
      - { series: 'activeactive_tls_certificate_end_seconds{site="a",instance="a-1",use="service"}', values: '1728600x40' }
      - { series: 'activeactive_tls_certificate_end_seconds{site="a",instance="a-1",use="arbiter"}', values: '2592000x40' }
      - { series: 'activeactive_operators_refused_total{site="a",instance="gateway-a",reason="credential"}', values: '0+2x20' }
      - { series: 'activeactive_operators_refused_total{site="a",instance="gateway-a",reason="role"}', values: '0x9 2x10' }
      - { series: 'activeactive_hub_produce_failures_total{site="a",instance="a-1",provider="replication",outcome="Unknown"}', values: '0x4 0+3x15' }
      - { series: 'activeactive_hub_read_failures_total{site="b",instance="b-1",provider="replication-a",partition="3"}', values: '0+1x20' }
      # Once, and then no more: a broker was started anew.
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
              runbook: docs/alerts.md#trafficsitenotserving
              summary: 'Site b is reached and does not serve calls; other sites take them'
              description: Its callers notice nothing yet. 'client status' says why; look at its store first.
      - { eval_time: 2m, alertname: StoreTakesNoWrites, exp_alerts: [] }
      - eval_time: 4m
        alertname: StoreTakesNoWrites
        exp_alerts:
          - exp_labels: { activeactive_site: a, severity: critical }
            exp_annotations:
              runbook: docs/alerts.md#storetakesnowrites
              summary: 'The store of site a takes no writes'
              description: Its callers are served by the other site. 'client doctor' says why, and what to do.
      - { eval_time: 4m, alertname: TrafficSiteDown, exp_alerts: [] }
      - eval_time: 4m
        alertname: TrafficSitePartlyDown
        exp_alerts:
          - exp_labels: { activeactive_site: b, severity: warning }
            exp_annotations:
              runbook: docs/alerts.md#trafficsitepartlydown
              summary: 'Some gateways do not reach site b, and others do'
              description: A path is cut, and not the site. 'client status' at each gateway says who sees what.
      - eval_time: 6m
        alertname: TrafficSiteDown
        exp_alerts:
          - exp_labels: { activeactive_site: b, severity: critical }
            exp_annotations:
              runbook: docs/alerts.md#trafficsitedown
              summary: 'No gateway reaches site b'
              description: Its callers are served by the other site. Replicated state of its own writes is missing there until it is back; strong state is taken over.
      - eval_time: 6m
        alertname: TrafficShed
        exp_alerts:
          - exp_labels: { activeactive_site: a, severity: warning }
            exp_annotations:
              runbook: docs/alerts.md#trafficshed
              summary: 'Gateways refuse 5.0 calls a second to site a'
              description: As many calls are under way to it as may be. Add silos, or shift load; callers were told when to try again.
      - { eval_time: 30s, alertname: TrafficNearlyFull, exp_alerts: [] }
      - eval_time: 2m
        alertname: TrafficNearlyFull
        exp_alerts:
          - exp_labels: { instance: gateway-a, activeactive_site: a, severity: warning }
            exp_annotations:
              runbook: docs/alerts.md#trafficnearlyfull
              summary: 'gateway-a has 84% of the calls under way to site a that there may be'
              description: At 100 % it refuses more. Answers are slow, or the load is too much for the site.
      - eval_time: 8m
        alertname: TrafficOutcomesUnknown
        exp_alerts:
          - exp_labels: { activeactive_site: a, severity: warning }
            exp_annotations:
              runbook: docs/alerts.md#trafficoutcomesunknown
              summary: '0.5 calls a second to site a end without a known outcome'
              description: Some at every lost silo are in order. For minutes, silos are frozen or the path loses what it carries.
      - { eval_time: 1m, alertname: SiteLinkDown, exp_alerts: [] }
      - eval_time: 3m
        alertname: SiteLinkDown
        exp_alerts:
          - exp_labels: { site: b, peer: a, severity: critical }
            exp_annotations:
              runbook: docs/alerts.md#sitelinkdown
              summary: 'No silo of site b reaches site a'
              description: Strong state goes on in one store, and replicated state is not compared. Look at the network, then at the certificates' dates.
      - eval_time: 3m
        alertname: SiteLinkNearlyFull
        exp_alerts:
          - exp_labels: { site: a, peer: b, severity: warning }
            exp_annotations:
              runbook: docs/alerts.md#sitelinknearlyfull
              summary: 'A silo of site a has 90% of what may wait to be sent to site b'
              description: At 100 % further requests are refused. The path is too narrow or loses too much.
      - { eval_time: 4m, alertname: SiteLinkRefused, exp_alerts: [] }
      - eval_time: 6m
        alertname: SiteLinkRefused
        exp_alerts:
          - exp_labels: { site: a, reason: Certificate, severity: critical }
            exp_annotations:
              runbook: docs/alerts.md#sitelinkrefused
              summary: 'Site a refused connections from another site: Certificate'
              description: A certificate has expired or is of another authority, a site is configured as another one, or somebody knocks who should not.
      - { eval_time: 9m, alertname: SiteLinkCertificateEnds, exp_alerts: [] }
      - eval_time: 10m
        alertname: SiteLinkCertificateEnds
        exp_alerts:
          - exp_labels: { site: a, severity: warning }
            exp_annotations:
              runbook: docs/alerts.md#sitelinkcertificateends
              summary: 'The certificate of site a ends in 20d 0h 0m 0s'
              description: It should have been renewed by now. When it ends, the sites refuse each other's connections.
      - eval_time: 10m
        alertname: CertificateEnds
        exp_alerts:
          - exp_labels: { site: a, use: service, severity: warning }
            exp_annotations:
              runbook: docs/alerts.md#certificateends
              summary: 'A certificate of site a (service) ends in 20d 0h 0m 0s'
              description: It should have been renewed by now. When it ends, new connections are refused.
      - eval_time: 10m
        alertname: OperatorsRefused
        exp_alerts:
          - exp_labels: { site: a, reason: credential, severity: warning }
            exp_annotations:
              runbook: docs/alerts.md#operatorsrefused
              summary: 'Site a keeps refusing somebody as an operator (credential)'
              description: A script has an old key, or somebody guesses. The logs have the addresses.
      - { eval_time: 2m, alertname: HubNotWritten, exp_alerts: [] }
      - eval_time: 6m
        alertname: HubNotWritten
        exp_alerts:
          - exp_labels: { site: a, provider: replication, severity: warning }
            exp_annotations:
              runbook: docs/alerts.md#hubnotwritten
              summary: 'Site a cannot write to its hub (replication)'
              description: What is written meanwhile waits in the outbox. See the silo's log for the hub's answer.
      - eval_time: 6m
        alertname: HubNotRead
        exp_alerts:
          - exp_labels: { site: b, provider: replication-a, severity: warning }
            exp_annotations:
              runbook: docs/alerts.md#hubnotread
              summary: 'Site b cannot read a hub (replication-a)'
              description: What the other site writes does not arrive. It is read later, or, if the hub trims it before that, exchanged as state.
      - eval_time: 6m
        alertname: HubReaderBehind
        exp_alerts:
          - exp_labels: { site: b, provider: replication-a, severity: warning }
            exp_annotations:
              runbook: docs/alerts.md#hubreaderbehind
              summary: 'Site b has 150000 events of a hub still to read (replication-a)'
              description: More comes in than is applied. What is older than the hub's retention when its turn comes is exchanged as state.
      - eval_time: 6m
        alertname: HubCacheFull
        exp_alerts:
          - exp_labels: { site: b, provider: replication-a, severity: warning }
            exp_annotations:
              runbook: docs/alerts.md#hubcachefull
              summary: 'Site b applies events more slowly than it reads them (replication-a)'
              description: A partition's cache is full, and reading it pauses. Look at the site's store.
      - { eval_time: 4m, alertname: HubEventsRefusedForLong, exp_alerts: [] }
      - eval_time: 6m
        alertname: HubEventsRefusedForLong
        exp_alerts:
          - exp_labels: { site: b, provider: orders, severity: critical }
            exp_annotations:
              runbook: docs/alerts.md#hubeventsrefusedforlong
              summary: 'Events of a hub are refused again and again at site b (orders)'
              description: Their partition stands still. The silo's log says why; of replicated state, 'client replication parked' does.
