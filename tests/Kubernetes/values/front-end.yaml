# An application of one's own without replicated state, whose routes are in a front end.
application: { serviceId: "orders: eu", settingsPrefix: ActiveActive__, replicates: false, stateInSql: true, routesIn: front, routesPerPod: true }
tls: { enabled: true }
sites:
  a: { store: "", routes: "https://routes-a.example:8080" }
  b: { store: "", routes: "https://routes-b.example:8080" }
