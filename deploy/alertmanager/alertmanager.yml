# Alert routing. The 'start' script fills in the webhook URLs from the environment.
route:
  receiver: ticket
  group_by: [alertname, site, activeactive_site]
  group_wait: 10s
  group_interval: 5m
  repeat_interval: 12h
  routes:
    - matchers: [severity = critical]
      receiver: page
      group_wait: 0s
      group_interval: 1m
      repeat_interval: 1h

# Suppress symptoms while their cause is firing.
inhibit_rules:
  - source_matchers: [alertname = SiteLinkDown]
    target_matchers: [alertname = OwnershipGroupsInOneStore]
    equal: [site]
  - source_matchers: [alertname = SiteLinkDown]
    target_matchers: [alertname = SiteLinkNearlyFull]
    equal: [site, peer]
  - source_matchers: [alertname = TrafficSiteDown]
    target_matchers: ['alertname =~ "TrafficSitePartlyDown|TrafficSiteNotServing|TrafficOutcomesUnknown"']
    equal: [activeactive_site]

receivers:
  - name: page
    webhook_configs: [{ url: 'http://page.invalid/' }]
  - name: ticket
    webhook_configs: [{ url: 'http://ticket.invalid/' }]
