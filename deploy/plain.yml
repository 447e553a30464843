# The services with SECURITY=plain in .env: passwords from .env, and TLS on the site link only.
# Anyone who can reach their networks has operator access. The default is tls.yml. Not a standalone file.
services:
  secrets:
    extends: { file: services.yml, service: secrets }
    entrypoint: ["/bin/sh", "/make-secrets", "/authority", "a=/secrets/a", "b=/secrets/b"]
    environment:
      SECURITY: plain
      ADMIN_KEY: ${ADMIN_KEY:?set ADMIN_KEY in .env, at least 16 characters}
    volumes: ["secrets-a:/secrets/a", "secrets-b:/secrets/b"]

  rotate:
    extends: { file: services.yml, service: operator }
    entrypoint: ["sh", "-c", "echo 'With SECURITY=plain the keys come from .env: see docs/reference/compose.md.'; exit 2"]

  gateway:
    extends: { file: services.yml, service: gateway }
    environment:
      Tls__AllowPlainText: "true"
      Clusters__a__Membership__ConnectionString: Host=sql-a;Database=orleans;Username=orleans;Gss Encryption Mode=Disable;Password=${SQL_PASSWORD:?set SQL_PASSWORD in .env}
      Clusters__b__Membership__ConnectionString: Host=sql-b;Database=orleans;Username=orleans;Gss Encryption Mode=Disable;Password=${SQL_PASSWORD:?set SQL_PASSWORD in .env}

  # There is none on postgres: the gateways have the password of that server here.
  silo-without-tls-on-redis:
    extends: { file: services.yml, service: silo }
    environment:
      Tls__AllowPlainText: "true"

  silo-a:
    extends: { service: "silo-without-tls-on-${STORE_KIND_A:-redis}" }
    environment:
      Membership__ConnectionString: Host=sql-a;Database=orleans;Username=orleans;Gss Encryption Mode=Disable;Password=${SQL_PASSWORD:?set SQL_PASSWORD in .env}
      Store__ConnectionString: store-a:6379,password=${STORE_PASSWORD:?set STORE_PASSWORD in .env}
    volumes: ["${SECRETS_A:-secrets-a}:/secrets:ro"]

  gateway-a:
    extends: gateway
    ports:
      - "${PUBLISH_ADDRESS:-127.0.0.1}:18080:8080"
      - "${ADMIN_ADDRESS:-${PUBLISH_ADDRESS:-127.0.0.1}}:18090:8090"
      # Same port inside the container, because the console links to it.
      - "${ADMIN_ADDRESS:-${PUBLISH_ADDRESS:-127.0.0.1}}:18100:18100"
    environment:
      Gateway__DashboardUrl: http://0.0.0.0:18100
      Gateway__Peers__gateway-b: http://gateway-b:8090
    volumes: ["${SECRETS_A:-secrets-a}:/secrets:ro"]

  hub-a:
    extends: { file: services.yml, service: hub }
    environment:
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://hub-a:9092

  client-of-host-a:
    environment:
      ACTIVEACTIVE_GATEWAY: http://gateway-a:8080
    volumes: ["${SECRETS_A:-secrets-a}:/secrets:ro"]

  silo-b:
    extends: { service: "silo-without-tls-on-${STORE_KIND_B:-redis}" }
    environment:
      Membership__ConnectionString: Host=sql-b;Database=orleans;Username=orleans;Gss Encryption Mode=Disable;Password=${SQL_PASSWORD:?set SQL_PASSWORD in .env}
      Store__ConnectionString: store-b:6379,password=${STORE_PASSWORD:?set STORE_PASSWORD in .env}
    volumes: ["${SECRETS_B:-secrets-b}:/secrets:ro"]

  gateway-b:
    extends: gateway
    ports:
      - "${PUBLISH_ADDRESS:-127.0.0.1}:28080:8080"
      - "${ADMIN_ADDRESS:-${PUBLISH_ADDRESS:-127.0.0.1}}:28090:8090"
      # Same port inside the container, because the console links to it.
      - "${ADMIN_ADDRESS:-${PUBLISH_ADDRESS:-127.0.0.1}}:28100:28100"
    environment:
      Gateway__DashboardUrl: http://0.0.0.0:28100
      Gateway__Peers__gateway-a: http://gateway-a:8090
    volumes: ["${SECRETS_B:-secrets-b}:/secrets:ro"]

  hub-b:
    extends: { file: services.yml, service: hub }
    environment:
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://hub-b:9092

  client-of-host-b:
    environment:
      ACTIVEACTIVE_GATEWAY: http://gateway-b:8080
    volumes: ["${SECRETS_B:-secrets-b}:/secrets:ro"]

  etcd-a:
    extends: { file: services.yml, service: etcd }
    environment:
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd-a:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd-a:2380

  etcd-b:
    extends: { file: services.yml, service: etcd }
    environment:
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd-b:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd-b:2380

  etcd-w:
    extends: { file: services.yml, service: etcd }
    environment:
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd-w:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd-w:2380

  sql-a:
    extends: { file: services.yml, service: sql }
    environment:
      POSTGRES_PASSWORD: ${SQL_PASSWORD:?set SQL_PASSWORD in .env}

  store-a:
    extends: { file: services.yml, service: store }
    command: [redis-server, --appendonly, "yes", --appendfsync, always, --maxmemory-policy, noeviction, --save, "",
      --requirepass, "${STORE_PASSWORD:?set STORE_PASSWORD in .env}"]
    environment:
      STORE_PASSWORD: ${STORE_PASSWORD:?set STORE_PASSWORD in .env}
    healthcheck:
      test: ["CMD-SHELL", "REDISCLI_AUTH=\"$$STORE_PASSWORD\" redis-cli ping | grep -q PONG"]

  hub-redis-a:
    extends: store-a
    command: [redis-server, --port, "6380", --appendonly, "yes", --appendfsync, always, --maxmemory-policy, noeviction, --save, "",
      --requirepass, "${STORE_PASSWORD:?set STORE_PASSWORD in .env}"]
    healthcheck:
      test: ["CMD-SHELL", "REDISCLI_AUTH=\"$$STORE_PASSWORD\" redis-cli -p 6380 ping | grep -q PONG"]

  hub-topic-a:
    extends: { file: services.yml, service: hub-topic }
    command: ["--bootstrap-server", "hub-a:9092", "--create", "--if-not-exists", "--topic", "replication", "--partitions", "${HUB_PARTITIONS:-8}", "--config", "retention.ms=172800000"]

  hub-topic-b:
    extends: { file: services.yml, service: hub-topic }
    command: ["--bootstrap-server", "hub-b:9092", "--create", "--if-not-exists", "--topic", "replication", "--partitions", "${HUB_PARTITIONS:-8}", "--config", "retention.ms=172800000"]

  operator:
    extends: { file: services.yml, service: operator }
    entrypoint: [operator, --arbiter-kind, etcd, --arbiter, "http://etcd-a:2379,http://etcd-b:2379,http://etcd-w:2379",
      --store, "a=$$STORE_A", --store, "b=$$STORE_B"]
    environment:
      STORE_A: store-a:6379,password=${STORE_PASSWORD:?set STORE_PASSWORD in .env}
      STORE_B: store-b:6379,password=${STORE_PASSWORD:?set STORE_PASSWORD in .env}

  client:
    extends: { file: services.yml, service: client }
    volumes: ["${SECRETS_A:-secrets-a}:/secrets:ro"]

  prometheus:
    command: ["--config.file=/etc/prometheus/prometheus.yml", "--storage.tsdb.retention.time=7d", "--web.external-url=http://127.0.0.1:19090"]

  # These differ by site only with TLS.
  sql-b: { extends: sql-a }
  store-b: { extends: store-a }
  hub-redis-b: { extends: hub-redis-a }
  operator-of-host-b: { volumes: [] }
  prometheus-of-host-b: { volumes: [] }
