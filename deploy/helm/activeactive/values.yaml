# One release is one site. Install it in the cluster of each site, from one file with the values of all of them:
#
#   helm install shop deploy/helm/activeactive -f shop.yaml --set site=a
#   helm install shop deploy/helm/activeactive -f shop.yaml --set site=b
#
# docs/kubernetes.md has such a file, and says what has to be there before.
#
# Where a value says "text or secret", it is a text, or { secret: NAME, key: KEY } of the release's namespace. A text may have $(NAME) for what `env` names.

# Id of the site that this release is: one of `sites`.
site: ""

# What silos and gateways of every site have to know of each. By id, e.g. a and b; ids stay for the life of the data.
sites: {}
#  a:
#    # PostgreSQL that lists the silos. Text or secret. Gateways of all sites read it.
#    sql: Host=sql-a.example;Database=orleans;Username=orleans;Password=$(SQL_PASSWORD)
#    # Redis with the grain state. Text or secret. It has to flush before it acknowledges (docs/configuration.md).
#    store: store-a.example:6379,password=$(STORE_PASSWORD)
#    # Kafka or Event Hubs: any setting of Replication:Hubs:{site}, each text or secret. Silos of all sites read it.
#    hub: { BootstrapServers: "hub-a.example:9092" }
#    # Where silos of the other sites reach the site link: the address of silo.siteLink.service.
#    siteLink: ["https://link-a.example:8443"]
#    # Where gateways of the other sites reach the admin listener of this site's (gateway.admin.service). Without it, changes of the traffic policy do not
#    # spread while the arbiter is away.
#    admin: http://admin-a.example:8090

# The arbiter: etcd with members in both sites and a third place.
arbiter:
  # Client addresses of all members, e.g. [http://etcd-a.example:2379, http://etcd-b.example:2379, http://etcd-w.example:2379]
  endpoints: []
  # With etcd's own authentication and with TLS. Files are named as the pods see them: /secrets/NAME, from `secrets`.
  userName: ""
  passwordFile: ""
  authorityFile: ""
  certificateFile: ""
  privateKeyFile: ""

# Environment of all pods, each text or secret, e.g. SQL_PASSWORD: { secret: sql, key: password }, or OTEL_EXPORTER_OTLP_ENDPOINT: http://traces:4317
env: {}

secrets:
  # Secret with the files that deploy/make-secrets writes for the site: kubectl create secret generic activeactive --from-file=secrets-a
  name: activeactive
  # Names of more secrets, whose files the pods find in /secrets, too.
  more: []

# Mutual TLS on Orleans' ports, https on every listener, and keys for staff and for the operators' roles (docs/security.md). Off only so that releases
# of earlier versions can be upgraded: switch it on for a new one. `secrets.name` is then the folder `silo` that SECURITY=tls deploy/make-secrets writes.
tls:
  enabled: false
  # Secret with the folder `gateway`.
  gatewaySecret: activeactive-gateway
  # Settings that may do without TLS, e.g. "Arbiter:Endpoints,Replication:Hubs". Pods refuse to start with any other such address.
  allowPlainText: ""

# cert-manager makes and renews the certificate of the site link when an issuer is named. It has to be of the same authority in all sites, and to tell it (ca.crt),
# as issuers of kind CA do. `secrets.name` then needs only admin.key and replication.key.
certificate:
  issuer: {}
  # name: site-link
  # kind: ClusterIssuer

image:
  # Where the images are, e.g. registry.example/shop
  registry: ""
  # Their tag. Another one is how you update.
  tag: ""
  pullPolicy: IfNotPresent
  # e.g. [{ name: registry }]
  pullSecrets: []

silo:
  image: activeactive-silo
  # Three at least: fewer cannot tell a cut-off silo from a lost majority. They are replaced one at a time, each when the one before is ready.
  replicas: 3
  # Under which address others reach a silo, gateways of the other sites too. "pod": its own, where these are routed between the clusters. "node": that of its
  # node, where they are not. Then the ports 8443, 11111 and 30000 of the node lead to it, and a node has one silo at most.
  address: pod
  # Any setting of a silo in docs/configuration.md, text or secret, e.g. Strong__SiteGrace: 5s
  settings: {}
  siteLink:
    # Where silos of the other sites come in. A load balancer has to pass TLS on as it is: both ends check each other's certificate.
    service:
      annotations: {}
      # As in a Service, e.g. { type: LoadBalancer }
      spec: {}
  resources:
    requests: { cpu: 500m, memory: 1Gi }
    limits: { memory: 2Gi }
  # For Event Hubs with workload identity: the account, and podLabels: { azure.workload.identity/use: "true" }
  serviceAccountName: default
  podLabels: {}
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  affinity: {}
  priorityClassName: ""

gateway:
  image: activeactive-gateway
  replicas: 2
  # Any setting of a gateway in docs/configuration.md, text or secret.
  settings: {}
  # Where callers come in: port 80. Put your Ingress or HTTPRoute before it, or make it a load balancer.
  service:
    annotations: {}
    spec: {}
  # The console, `client` and gateways of other sites: port 8090, with the admin key but without TLS. Keep it on a private network.
  admin:
    service:
      annotations: {}
      spec: {}
  # Seconds for which a gateway that is told to stop serves on, while load balancers take it out. More than yours need for that.
  leaveSeconds: 10
  # For the audit log and the traffic policy. `size: ""` keeps them as long as the pod.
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
  # How many. Fixed for the life of the data.
  count: 64
  # Site whose release makes them when it is installed, before its silos start; by default the first of `sites`. The stores of all sites have to be up then.
  createdBy: ""
  image: activeactive-operator

monitoring:
  # For a Prometheus that looks for prometheus.io/scrape.
  annotations: true
  # For the Prometheus operator: what to scrape, and the alerts of docs/alerts.md.
  podMonitor: false
  rules: false
  # Labels by which it chooses both, e.g. { release: prometheus }
  labels: {}
