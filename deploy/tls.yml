# The services with TLS everywhere and per-service credentials (the default; docs/reference/security.md). Not a standalone file.
#
# Each mounts only its own folder of the make-secrets output: the volume secrets-a-silo on one machine, or $SECRETS_A/silo if that is set.

x-tls: &tls
  Tls__CertificateFile: /secrets/service.pem
  Tls__AuthorityFile: /secrets/services.pem
  Tls__AllowPlainText: ${ALLOW_PLAIN_TEXT:-}

x-clusters: &clusters
  Clusters__a__Membership__ConnectionString: Host=sql-a;Database=orleans;Username=gateway;Gss Encryption Mode=Disable;SSL Mode=VerifyFull;Root Certificate=/secrets/services.pem;SSL Certificate=/secrets/service.pem;SSL Key=/secrets/service.pem
  Clusters__b__Membership__ConnectionString: Host=sql-b;Database=orleans;Username=gateway;Gss Encryption Mode=Disable;SSL Mode=VerifyFull;Root Certificate=/secrets/services.pem;SSL Certificate=/secrets/service.pem;SSL Key=/secrets/service.pem

x-all-secrets: &all-secrets
  - authority:/authority
  - ${SECRETS_A:-secrets-a-}${SECRETS_A:+/}silo:/secrets/a/silo
  - ${SECRETS_A:-secrets-a-}${SECRETS_A:+/}gateway:/secrets/a/gateway
  - ${SECRETS_A:-secrets-a-}${SECRETS_A:+/}sql:/secrets/a/sql
  - ${SECRETS_A:-secrets-a-}${SECRETS_A:+/}store:/secrets/a/store
  - ${SECRETS_A:-secrets-a-}${SECRETS_A:+/}hub:/secrets/a/hub
  - ${SECRETS_A:-secrets-a-}${SECRETS_A:+/}etcd:/secrets/a/etcd
  - ${SECRETS_A:-secrets-a-}${SECRETS_A:+/}operator:/secrets/a/operator
  - ${SECRETS_A:-secrets-a-}${SECRETS_A:+/}client:/secrets/a/client
  - ${SECRETS_A:-secrets-a-}${SECRETS_A:+/}prometheus:/secrets/a/prometheus
  - ${SECRETS_B:-secrets-b-}${SECRETS_B:+/}silo:/secrets/b/silo
  - ${SECRETS_B:-secrets-b-}${SECRETS_B:+/}gateway:/secrets/b/gateway
  - ${SECRETS_B:-secrets-b-}${SECRETS_B:+/}sql:/secrets/b/sql
  - ${SECRETS_B:-secrets-b-}${SECRETS_B:+/}store:/secrets/b/store
  - ${SECRETS_B:-secrets-b-}${SECRETS_B:+/}hub:/secrets/b/hub
  - ${SECRETS_B:-secrets-b-}${SECRETS_B:+/}etcd:/secrets/b/etcd
  - ${SECRETS_B:-secrets-b-}${SECRETS_B:+/}operator:/secrets/b/operator
  - ${SECRETS_B:-secrets-b-}${SECRETS_B:+/}client:/secrets/b/client
  - ${SECRETS_B:-secrets-b-}${SECRETS_B:+/}prometheus:/secrets/b/prometheus
  - ${SECRETS_W:-secrets-w-}${SECRETS_W:+/}etcd:/secrets/w/etcd

services:
  secrets:
    extends: { file: services.yml, service: secrets }
    entrypoint: ["/bin/sh", "/make-secrets", "/authority", "a=/secrets/a", "b=/secrets/b", "w=/secrets/w"]
    environment:
      SECURITY: tls
      ADMIN_KEY: ${ADMIN_KEY:-}
      GATEWAY_NAMES: ${GATEWAY_NAMES:-}
      OPERATORS_CLIENT_SECRET: ${OPERATORS_CLIENT_SECRET:-}
    volumes: *all-secrets
    network_mode: none

  rotate:
    extends: { file: services.yml, service: operator }
    entrypoint: [client, secrets, rotate, /authority, /secrets]
    user: "0"
    volumes: *all-secrets

  silo:
    extends: { file: services.yml, service: silo }
    environment:
      <<: *tls
      Silo__OperationsUrl: https://0.0.0.0:8081
      Arbiter__Endpoints__0: https://etcd-a:2379
      Arbiter__Endpoints__1: https://etcd-b:2379
      Arbiter__Endpoints__2: https://etcd-w:2379
      Arbiter__AuthorityFile: /secrets/arbiter.pem
      Arbiter__CertificateFile: /secrets/etcd.pem
      Arbiter__PrivateKeyFile: /secrets/etcd.pem
      Replication__Hubs__a__AuthorityFile: ${HUB_CERTIFICATES:+/secrets/hubs.pem}
      Replication__Hubs__a__CertificateFile: ${HUB_CERTIFICATES:+/secrets/hub.pem}
      Replication__Hubs__a__PrivateKeyFile: ${HUB_CERTIFICATES:+/secrets/hub.pem}
      Replication__Hubs__b__AuthorityFile: ${HUB_CERTIFICATES:+/secrets/hubs.pem}
      Replication__Hubs__b__CertificateFile: ${HUB_CERTIFICATES:+/secrets/hub.pem}
      Replication__Hubs__b__PrivateKeyFile: ${HUB_CERTIFICATES:+/secrets/hub.pem}
    healthcheck:
      test: ["CMD", "probe", "127.0.0.1", "8081", "/readyz", "tls"]

  gateway:
    extends: { file: services.yml, service: gateway }
    environment:
      <<: [*tls, *clusters]
      Gateway__PublicUrl: https://0.0.0.0:8080
      Gateway__PublicCertificateFile: ${SHOP_CERTIFICATE:-}
      Gateway__AdminUrl: https://0.0.0.0:8090
      Callers__Issuer: ${CALLERS_ISSUER:-}
      Callers__Audience: ${CALLERS_AUDIENCE:-}
      Callers__Keys__staff__File: /secrets/staff.key
      Callers__Keys__staff__Scopes: shop.manage
      Operators__Issuer: ${OPERATORS_ISSUER:-}
      Operators__ClientId: ${OPERATORS_CLIENT_ID:-}
      Operators__ClientSecretFile: ${OPERATORS_CLIENT_SECRET:+/secrets/console.secret}
      Operators__RoleClaim: ${OPERATORS_ROLE_CLAIM:-}
      Operators__Keys__look__File: /secrets/look.key
      Operators__Keys__look__Role: look
      Operators__Keys__operate__File: /secrets/operate.key
      Operators__Keys__operate__Role: operate
    healthcheck:
      test: ["CMD", "probe", "127.0.0.1", "8080", "/readyz", "tls"]

  # Its routes are unknown, so any answer shows that it has started.
  front:
    extends: { file: services.yml, service: front }
    environment:
      <<: [*tls, *clusters]
    healthcheck:
      test: ["CMD", "probe", "127.0.0.1", "8080", "any", "tls"]

  sql:
    extends: { file: services.yml, service: sql }
    init: true
    entrypoint: ["/bin/sh", "/start/sql"]
    volumes: ["./start:/start:ro"]
    healthcheck:
      test: ["CMD", "psql", "-U", "silo", "-d", "state", "-c", "SELECT 1"]
      start_period: 2m

  store:
    extends: { file: services.yml, service: store }
    init: true
    entrypoint: ["/bin/sh", "/start/store"]
    volumes: ["./start:/start:ro"]
    healthcheck:
      test: ["CMD-SHELL", "sh /start/store cli ping | grep -q PONG"]

  # The listener is not called SSL: the image would then ask for a Java key store.
  hub:
    extends: { file: services.yml, service: hub }
    environment:
      KAFKA_LISTENERS: SILOS://:9092,CONTROLLER://localhost:9093,LOCAL://localhost:9094
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: SILOS:SSL,CONTROLLER:PLAINTEXT,LOCAL:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: LOCAL
      KAFKA_SSL_KEYSTORE_TYPE: PEM
      KAFKA_SSL_KEYSTORE_LOCATION: /secrets/hub.pem
      KAFKA_SSL_TRUSTSTORE_TYPE: PEM
      KAFKA_SSL_TRUSTSTORE_LOCATION: /secrets/hubs.pem
      KAFKA_SSL_CLIENT_AUTH: required
    healthcheck:
      test: ["CMD-SHELL", "/opt/kafka/bin/kafka-broker-api-versions.sh --bootstrap-server localhost:9094 >/dev/null"]

  hub-topic:
    extends: { file: services.yml, service: hub-topic }
    entrypoint: ["/opt/kafka/bin/kafka-topics.sh", "--command-config", "/start/hub.properties"]
    volumes: ["./start:/start:ro"]

  # On a port of its own, so that one host can publish it beside the store.
  hub-redis:
    extends: store
    environment: { PORT: "6380" }

  etcd:
    extends: { file: services.yml, service: etcd }
    environment:
      ETCD_LISTEN_CLIENT_URLS: https://0.0.0.0:2379
      ETCD_LISTEN_PEER_URLS: https://0.0.0.0:2380
      # Metrics and health only: a client certificate would give Prometheus full access.
      ETCD_LISTEN_METRICS_URLS: http://0.0.0.0:2381
      ETCD_INITIAL_CLUSTER: a=https://etcd-a:2380,b=https://etcd-b:2380,w=https://etcd-w:2380
      ETCD_CERT_FILE: /secrets/etcd.pem
      ETCD_KEY_FILE: /secrets/etcd.pem
      ETCD_TRUSTED_CA_FILE: /secrets/arbiter.pem
      ETCD_CLIENT_CERT_AUTH: "true"
      ETCD_PEER_CERT_FILE: /secrets/etcd.pem
      ETCD_PEER_KEY_FILE: /secrets/etcd.pem
      ETCD_PEER_TRUSTED_CA_FILE: /secrets/arbiter.pem
      ETCD_PEER_CLIENT_CERT_AUTH: "true"
      # Members connect through NAT, so their addresses do not match their certificates. etcd 3.7 no longer has this setting.
      ETCD_EXPERIMENTAL_PEER_SKIP_CLIENT_SAN_VERIFICATION: "true"
      ETCDCTL_ENDPOINTS: https://localhost:2379
      ETCDCTL_CACERT: /secrets/arbiter.pem
      ETCDCTL_CERT: /secrets/etcd.pem
      ETCDCTL_KEY: /secrets/etcd.pem

  operator:
    extends: { file: services.yml, service: operator }
    entrypoint: &operator [operator, --arbiter-kind, etcd, --arbiter, "https://etcd-a:2379,https://etcd-b:2379,https://etcd-w:2379",
      --arbiter-authority, /secrets/arbiter.pem, --arbiter-certificate, /secrets/etcd.pem, --arbiter-private-key, /secrets/etcd.pem,
      --store, "a=$$a_${STORE_KIND_A:-redis}",
      --store, "b=$$b_${STORE_KIND_B:-redis}"]
    environment:
      a_redis: store-a:6379,user=operator,passwordFile=/secrets/store-a-operator.password,authorityFile=/secrets/services.pem
      a_postgres: Host=sql-a;Database=state;Username=silo;SSL Mode=VerifyFull;Root Certificate=/secrets/services.pem;SSL Certificate=/secrets/service.pem;SSL Key=/secrets/service.pem
      b_redis: store-b:6379,user=operator,passwordFile=/secrets/store-b-operator.password,authorityFile=/secrets/services.pem
      b_postgres: Host=sql-b;Database=state;Username=silo;SSL Mode=VerifyFull;Root Certificate=/secrets/services.pem;SSL Certificate=/secrets/service.pem;SSL Key=/secrets/service.pem
      ACTIVEACTIVE_AUTHORITY: /secrets/services.pem
      ACTIVEACTIVE_KEY_FILE: /secrets/admin.key
    volumes: ["${SECRETS_A:-secrets-a-}${SECRETS_A:+/}operator:/secrets:ro"]

  # Makes the scheduled backups of a deployment that 'activeactive deploy' has written, and keeps its servers up for stopping silos.
  steward:
    extends: operator
    entrypoint: [bash, /start/steward]
    command: *operator
    restart: unless-stopped
    stop_grace_period: 140s
    user: "0"
    volumes: ["./start:/start:ro"]

  client:
    extends: { file: services.yml, service: client }
    environment:
      ACTIVEACTIVE_GATEWAY: https://gateway-a:8080,https://gateway-b:8080
      ACTIVEACTIVE_ADMIN: https://gateway-a:8090,https://gateway-b:8090
      ACTIVEACTIVE_AUTHORITY: /secrets/services.pem
      ACTIVEACTIVE_TOKEN_FILE: /secrets/staff.key
    volumes: ["${SECRETS_A:-secrets-a-}${SECRETS_A:+/}client:/secrets:ro"]

  prometheus:
    command: ["--config.file=/etc/prometheus/prometheus.tls.yml", "--storage.tsdb.retention.time=7d", "--web.external-url=http://127.0.0.1:19090"]
    volumes: ["${SECRETS_A:-secrets-a-}${SECRETS_A:+/}prometheus:/secrets:ro"]

  silo-a-on-redis:
    extends: silo
    environment:
      Store__ConnectionString: store-a:6379,user=silo,passwordFile=/secrets/store-a-silo.password,authorityFile=/secrets/services.pem

  silo-a-on-postgres:
    extends: silo
    environment:
      Store__ConnectionString: Host=sql-a;Database=state;Username=silo;SSL Mode=VerifyFull;Root Certificate=/secrets/services.pem;SSL Certificate=/secrets/service.pem;SSL Key=/secrets/service.pem

  silo-a:
    extends: { service: "silo-a-on-${STORE_KIND_A:-redis}" }
    environment:
      Membership__ConnectionString: Host=sql-a;Database=orleans;Username=silo;Gss Encryption Mode=Disable;SSL Mode=VerifyFull;Root Certificate=/secrets/services.pem;SSL Certificate=/secrets/service.pem;SSL Key=/secrets/service.pem
    volumes: ["${SECRETS_A:-secrets-a-}${SECRETS_A:+/}silo:/secrets:ro"]

  gateway-a:
    extends: gateway
    ports:
      - "${PUBLISH_ADDRESS:-127.0.0.1}:18080:8080"
      - "${ADMIN_ADDRESS:-127.0.0.1}:18090:8090"
      # Same port inside the container, because the console links to it.
      - "${ADMIN_ADDRESS:-127.0.0.1}:18100:18100"
    environment:
      Gateway__DashboardUrl: https://0.0.0.0:18100
      Gateway__Peers__gateway-b: https://gateway-b:8090
    volumes: ["${SECRETS_A:-secrets-a-}${SECRETS_A:+/}gateway:/secrets:ro"]

  sql-a:
    extends: sql
    environment: { SITE: a }
    volumes: ["${SECRETS_A:-secrets-a-}${SECRETS_A:+/}sql:/secrets:ro"]

  store-a:
    extends: store
    volumes: ["${SECRETS_A:-secrets-a-}${SECRETS_A:+/}store:/secrets:ro"]

  hub-a:
    extends: hub
    environment:
      KAFKA_ADVERTISED_LISTENERS: SILOS://hub-a:9092,LOCAL://localhost:9094
    volumes: ["${SECRETS_A:-secrets-a-}${SECRETS_A:+/}hub:/secrets:ro"]

  hub-topic-a:
    extends: hub-topic
    command: ["--bootstrap-server", "hub-a:9092", "--create", "--if-not-exists", "--topic", "replication", "--partitions", "${HUB_PARTITIONS:-8}", "--config", "retention.ms=172800000"]
    volumes: ["${SECRETS_A:-secrets-a-}${SECRETS_A:+/}hub:/secrets:ro"]

  hub-redis-a:
    extends: hub-redis
    volumes: ["${SECRETS_A:-secrets-a-}${SECRETS_A:+/}hub:/secrets:ro"]

  front-a:
    extends: front
    volumes: ["${SECRETS_A:-secrets-a-}${SECRETS_A:+/}front:/secrets:ro"]

  client-of-host-a:
    environment:
      ACTIVEACTIVE_GATEWAY: https://gateway-a:8080
    volumes: ["${SECRETS_A:-secrets-a-}${SECRETS_A:+/}client:/secrets:ro"]

  silo-b-on-redis:
    extends: silo
    environment:
      Store__ConnectionString: store-b:6379,user=silo,passwordFile=/secrets/store-b-silo.password,authorityFile=/secrets/services.pem

  silo-b-on-postgres:
    extends: silo
    environment:
      Store__ConnectionString: Host=sql-b;Database=state;Username=silo;SSL Mode=VerifyFull;Root Certificate=/secrets/services.pem;SSL Certificate=/secrets/service.pem;SSL Key=/secrets/service.pem

  silo-b:
    extends: { service: "silo-b-on-${STORE_KIND_B:-redis}" }
    environment:
      Membership__ConnectionString: Host=sql-b;Database=orleans;Username=silo;Gss Encryption Mode=Disable;SSL Mode=VerifyFull;Root Certificate=/secrets/services.pem;SSL Certificate=/secrets/service.pem;SSL Key=/secrets/service.pem
    volumes: ["${SECRETS_B:-secrets-b-}${SECRETS_B:+/}silo:/secrets:ro"]

  gateway-b:
    extends: gateway
    ports:
      - "${PUBLISH_ADDRESS:-127.0.0.1}:28080:8080"
      - "${ADMIN_ADDRESS:-127.0.0.1}:28090:8090"
      # Same port inside the container, because the console links to it.
      - "${ADMIN_ADDRESS:-127.0.0.1}:28100:28100"
    environment:
      Gateway__DashboardUrl: https://0.0.0.0:28100
      Gateway__Peers__gateway-a: https://gateway-a:8090
    volumes: ["${SECRETS_B:-secrets-b-}${SECRETS_B:+/}gateway:/secrets:ro"]

  sql-b:
    extends: sql
    environment: { SITE: b }
    volumes: ["${SECRETS_B:-secrets-b-}${SECRETS_B:+/}sql:/secrets:ro"]

  store-b:
    extends: store
    volumes: ["${SECRETS_B:-secrets-b-}${SECRETS_B:+/}store:/secrets:ro"]

  hub-b:
    extends: hub
    environment:
      KAFKA_ADVERTISED_LISTENERS: SILOS://hub-b:9092,LOCAL://localhost:9094
    volumes: ["${SECRETS_B:-secrets-b-}${SECRETS_B:+/}hub:/secrets:ro"]

  hub-topic-b:
    extends: hub-topic
    command: ["--bootstrap-server", "hub-b:9092", "--create", "--if-not-exists", "--topic", "replication", "--partitions", "${HUB_PARTITIONS:-8}", "--config", "retention.ms=172800000"]
    volumes: ["${SECRETS_B:-secrets-b-}${SECRETS_B:+/}hub:/secrets:ro"]

  hub-redis-b:
    extends: hub-redis
    volumes: ["${SECRETS_B:-secrets-b-}${SECRETS_B:+/}hub:/secrets:ro"]

  front-b:
    extends: front
    volumes: ["${SECRETS_B:-secrets-b-}${SECRETS_B:+/}front:/secrets:ro"]

  client-of-host-b:
    environment:
      ACTIVEACTIVE_GATEWAY: https://gateway-b:8080
    volumes: ["${SECRETS_B:-secrets-b-}${SECRETS_B:+/}client:/secrets:ro"]

  etcd-a:
    extends: etcd
    environment:
      ETCD_ADVERTISE_CLIENT_URLS: https://etcd-a:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: https://etcd-a:2380
    volumes: ["${SECRETS_A:-secrets-a-}${SECRETS_A:+/}etcd:/secrets:ro"]

  etcd-b:
    extends: etcd
    environment:
      ETCD_ADVERTISE_CLIENT_URLS: https://etcd-b:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: https://etcd-b:2380
    volumes: ["${SECRETS_B:-secrets-b-}${SECRETS_B:+/}etcd:/secrets:ro"]

  etcd-w:
    extends: etcd
    environment:
      ETCD_ADVERTISE_CLIENT_URLS: https://etcd-w:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: https://etcd-w:2380
    volumes: ["${SECRETS_W:-secrets-w-}${SECRETS_W:+/}etcd:/secrets:ro"]

  operator-of-host-b:
    volumes: ["${SECRETS_B:-secrets-b-}${SECRETS_B:+/}operator:/secrets:ro"]

  prometheus-of-host-b:
    volumes: ["${SECRETS_B:-secrets-b-}${SECRETS_B:+/}prometheus:/secrets:ro"]
