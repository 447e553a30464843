# On top of plain.yaml: every other value.
sites:
  a: { sql: "Host=sql-a;Database=orleans;Username=orleans;Password=$(SQL_PASSWORD)", store: { secret: connections, key: store-a }, admin: "http://admin-a:8090" }
  b: { sql: { secret: connections, key: sql-b }, store: { secret: connections, key: store-b }, admin: "http://admin-b:8090" }
arbiter: { userName: shop, passwordFile: /secrets/etcd.password, authorityFile: /secrets/etcd.pem, certificateFile: /secrets/client.pem, privateKeyFile: /secrets/client.key }
env: { SQL_PASSWORD: { secret: sql, key: password }, OTEL_EXPORTER_OTLP_ENDPOINT: "http://traces:4317" }
secrets: { name: keys, more: [etcd] }
certificate: { issuer: { name: site-link, kind: ClusterIssuer, group: cert-manager.io } }
image: { pullPolicy: Always, pullSecrets: [{ name: registry }] }
silo:
  replicas: 5
  address: node
  settings: { Strong__SiteGrace: 5s, Silo__RememberedPlaces: 1000000, Replication__RecordCombined: true }
  siteLink: { service: { annotations: { example/kind: internal }, spec: { type: LoadBalancer, externalTrafficPolicy: Local, loadBalancerSourceRanges: [10.0.0.0/8] } } }
  resources: { requests: { cpu: 2, memory: 4Gi }, limits: { memory: 4Gi } }
  podAnnotations: { example/is: silo }
  nodeSelector: &nodes { pool: shop }
  tolerations: &tolerations [{ key: shop, operator: Exists }]
  affinity: &affinity { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions: [{ key: pool, operator: Exists }] }] } } }
  priorityClassName: high
gateway:
  replicas: 3
  settings: { Gateway__TrustedProxies: 10.0.0.0/8 }
  service: { annotations: { example/kind: external }, spec: { type: LoadBalancer } }
  admin: { service: { annotations: { example/kind: internal }, spec: { type: LoadBalancer } } }
  leaveSeconds: 30
  storage: { size: 5Gi, className: fast }
  podLabels: { example/team: shop }
  podAnnotations: { example/is: gateway }
  nodeSelector: *nodes
  tolerations: *tolerations
  affinity: *affinity
  priorityClassName: high
groups: { count: 128, createdBy: b }
monitoring: { annotations: false, podMonitor: true, rules: true, labels: { release: prometheus } }
tls: { enabled: true, gatewaySecret: of-gateways, allowPlainText: "Gateway:Peers,Replication:Hubs" }
