# One release is one site. Install it in each site's cluster, using one values file that describes all sites:
#
#   helm install shop deploy/helm/activeactive -f shop.yaml --set site=a
#   helm install shop deploy/helm/activeactive -f shop.yaml --set site=b
#
# For your own application, 'activeactive deploy --kubernetes' writes most values (docs/run/kubernetes.md).
# docs/reference/chart.md has an example file and lists the prerequisites.
#
# "String or secret" means a string, or { secret: NAME, key: KEY } in the release's namespace. A string can refer to `env` entries as $(NAME).

# This release's site id: a key of `sites`.
site: ""

# How silos and gateways reach each site, keyed by site id, e.g. a and b. Ids are fixed for the life of the data.
sites: {}
#  a:
#    # PostgreSQL for cluster membership. String or secret. Gateways of all sites read it.
#    sql: Host=sql-a.example;Database=orleans;Username=orleans;Password=$(SQL_PASSWORD)
#    # Redis or PostgreSQL (docs/reference/postgresql.md) for grain state. String or secret. It must flush writes before acknowledging them (docs/reference/configuration.md).
#    store: store-a.example:6379,password=$(STORE_PASSWORD)
#    # Kafka, Event Hubs or Redis: any setting of Replication:Hubs:{site}, each a string or secret. Silos of all sites read it.
#    hub: { BootstrapServers: "hub-a.example:9092" }
#    # Site link address for silos of other sites: that of silo.siteLink.service.
#    siteLink: ["https://link-a.example:8443"]
#    # Admin address for gateways of other sites: that of gateway.admin.service. Without it, traffic policy changes do not
#    # propagate while the arbiter is down.
#    admin: http://admin-a.example:8090
#    # With application.routesIn: that of application.routes.service, for gateways of other sites.
#    routes: https://routes-a.example:8080

# What runs in the silos. The defaults are the shop's.
application:
  # All data is kept under it, so it is fixed for the life of the data. Empty: that of the silos' own settings.
  serviceId: ""
  # "ActiveActive__" keeps the chart's settings apart from the application's own, such as its Store section. It needs images of 0.2.0 or later.
  settingsPrefix: ""
  # Whether it has replicated state. Without any, the sites need no `hub`.
  replicates: true
  # Keeps a site's state in its `sql` database, unless it has a `store`. Gateways then have a login that reaches the state.
  stateInSql: false
  # Who serves its HTTP routes, to which the gateways forward: "silo", or "front" for the pods of `front`. Empty: the gateways themselves.
  routesIn: ""
  # For SignalR and Blazor Server, whose connections live in one pod: `routes.service` leads to the first pod, and each other gets its own.
  # If sites.ID.routes is https://routes-a.example:8080, pod 1 is at routes-a-1.example. For other addresses, list all there, with commas.
  routesPerPod: false
  routes:
    # Entry point for gateways of other sites. Keep it on a private network: it trusts their X-Forwarded headers.
    service:
      annotations: {}
      spec: {}

# The arbiter: etcd with members in both sites and a third location.
arbiter:
  # Client addresses of all members, e.g. [http://etcd-a.example:2379, http://etcd-b.example:2379, http://etcd-w.example:2379]
  endpoints: []
  # For etcd authentication and TLS. Use paths as the pods see them: /secrets/NAME, from `secrets.name` or silo.secrets.
  userName: ""
  passwordFile: ""
  authorityFile: ""
  certificateFile: ""
  privateKeyFile: ""

# One of `sites` that is in another city (docs/reference/far-site.md). No strong write waits for it. Give every release the same values.
farSite:
  site: ""
  # Client addresses of all members of its own etcd, in its city. It takes the credentials of `arbiter`.
  endpoints: []

# Environment variables for all pods, each a string or secret, e.g. SQL_PASSWORD: { secret: sql, key: password }, or OTEL_EXPORTER_OTLP_ENDPOINT: http://traces:4317
# Gateways do not get those that only a `store` or a `hub` refers to. Other credentials of silos belong in silo.env.
env: {}

secrets:
  # Secret with the files that deploy/make-secrets writes for the site: kubectl create secret generic activeactive --from-file=secrets-a
  # Silos get all of its files, in /secrets. Gateways get admin.key at most.
  name: activeactive
  # Additional secrets to mount in /secrets of all pods, gateways included. For one kind of pod, use silo.secrets or gateway.secrets.
  more: []

# Mutual TLS on Orleans' ports, https on every listener, and keys for staff and for the operators' roles (docs/reference/security.md).
# `secrets.name` holds the `silo` folder that deploy/make-secrets writes. With `false`, all but the site link is plain text. It cannot be changed in place.
tls:
  enabled: true
  # Secret holding the `gateway` folder. Gateways get all of its files, in /secrets.
  gatewaySecret: activeactive-gateway
  # Settings allowed to use plain text, e.g. "Arbiter:Endpoints,Replication:Hubs". Pods refuse to start with any other plain-text address.
  allowPlainText: ""

# If an issuer is set, cert-manager issues and renews the site link certificate. The issuer must use the same CA in all sites and provide ca.crt,
# as CA issuers do. `secrets.name` then needs only admin.key and replication.key.
certificate:
  issuer: {}
  # name: site-link
  # kind: ClusterIssuer

image:
  # Image registry, e.g. registry.example/shop
  registry: ""
  # Image tag. Change it to update.
  tag: ""
  pullPolicy: IfNotPresent
  # e.g. [{ name: registry }]
  pullSecrets: []

silo:
  image: activeactive-silo
  # At least three: fewer cannot tell an isolated silo from a lost majority. Updates replace them one at a time, waiting for each to be ready.
  replicas: 3
  # The address a silo advertises, including to other sites' gateways. "pod": the pod IP, if pod IPs are routable between clusters.
  # "node": the node IP, if they are not. The silo then uses host ports 8443, 11111 and 30000, so each node runs at most one.
  address: pod
  # Any silo setting from docs/reference/configuration.md, string or secret, e.g. Strong__SiteGrace: 5s
  settings: {}
  # As `env` and `secrets.more`, but only for silos and for the job that creates the groups, e.g. STORE_PASSWORD: { secret: stores, key: redis }
  env: {}
  secrets: []
  siteLink:
    # Entry point for silos of other sites. A load balancer must use TLS passthrough: both ends verify each other's certificate.
    service:
      annotations: {}
      # Service spec fields, e.g. { type: LoadBalancer }
      spec: {}
  resources:
    requests: { cpu: 500m, memory: 1Gi }
    limits: { memory: 2Gi }
  # For Event Hubs with workload identity: set the service account, and podLabels: { azure.workload.identity/use: "true" }
  serviceAccountName: default
  podLabels: {}
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  affinity: {}
  priorityClassName: ""

# With application.routesIn: front. A web application that calls grains through AddActiveActiveClient.
front:
  image: activeactive-front
  replicas: 2
  # With tls.enabled: the secret holding the `front` folder that FRONT_END=yes deploy/make-secrets writes.
  secret: activeactive-front
  # As those of `gateway`.
  settings: {}
  env: {}
  secrets: []
  resources:
    requests: { cpu: 250m, memory: 512Mi }
    limits: { memory: 1Gi }
  podLabels: {}
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  affinity: {}
  priorityClassName: ""

gateway:
  image: activeactive-gateway
  replicas: 2
  # Any gateway setting from docs/reference/configuration.md, string or secret.
  settings: {}
  # As `env` and `secrets.more`, but only for gateways.
  env: {}
  secrets: []
  # Entry point for callers, on port 80. Put your Ingress or HTTPRoute in front of it, or make it a load balancer.
  service:
    annotations: {}
    spec: {}
  # Port 8090, for the console, `client` and other sites' gateways. It requires the admin key but has no TLS unless tls.enabled is set. Keep it on a private network.
  admin:
    service:
      annotations: {}
      spec: {}
  # Seconds a terminating gateway keeps serving while load balancers deregister it. Set it higher than yours need.
  leaveSeconds: 10
  # For the audit log and the traffic policy. `size: ""` keeps them only for the life of the pod.
  storage:
    size: 1Gi
    className: ""
  resources:
    requests: { cpu: 250m, memory: 512Mi }
    limits: { memory: 1Gi }
  podLabels: {}
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  affinity: {}
  priorityClassName: ""

# The ownership groups of strong state.
groups:
  # Number of groups. Fixed for the life of the data.
  count: 64
  # The site whose release creates them on install, before its silos start. Default: the first near one of `sites`. Their stores must be up by then.
  createdBy: ""
  image: activeactive-operator
  # What the job needs beyond what silos get, such as the password file of the other site's store.
  env: {}
  secrets: []

monitoring:
  # Adds prometheus.io/scrape annotations.
  annotations: true
  # For the Prometheus Operator: a PodMonitor, and the alert rules of docs/reference/alerts.md.
  podMonitor: false
  rules: false
  # Labels that the operator selects both by, e.g. { release: prometheus }
  labels: {}
