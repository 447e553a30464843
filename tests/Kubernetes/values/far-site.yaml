# On top of plain.yaml: a far site whose name sorts first.
sites:
  c:
    sql: Host=sql-c;Database=orleans;Username=orleans
    store: store-c:6379
    hub: { BootstrapServers: "hub-c:9092" }
    siteLink: ["https://link-c:8443"]
farSite:
  site: a
  endpoints: ["http://etcd-far-1:2379", "http://etcd-far-2:2379", "http://etcd-far-3:2379"]
