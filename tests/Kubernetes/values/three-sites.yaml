# On top of plain.yaml: a third site, which takes the witness's place in the arbiter.
sites:
  c:
    sql: Host=sql-c;Database=orleans;Username=orleans
    store: store-c:6379
    hub: { BootstrapServers: "hub-c:9092" }
    siteLink: ["https://link-c:8443"]
arbiter:
  endpoints: ["http://etcd-a:2379", "http://etcd-b:2379", "http://etcd-c:2379"]
