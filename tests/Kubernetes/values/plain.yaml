# Two sites with Kafka, connection strings without passwords, no TLS, and all else by default.
tls: { enabled: false }
sites:
  a:
    sql: Host=sql-a;Database=orleans;Username=orleans
    store: store-a:6379
    hub: { BootstrapServers: "hub-a:9092" }
    siteLink: ["https://link-a:8443"]
  b:
    sql: Host=sql-b;Database=orleans;Username=orleans
    store: store-b:6379
    hub: { BootstrapServers: "hub-b:9092" }
    siteLink: ["https://link-b:8443"]
arbiter:
  endpoints: ["http://etcd-a:2379", "http://etcd-b:2379", "http://etcd-w:2379"]
image: { registry: registry.example/shop, tag: "1" }
