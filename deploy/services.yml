# Service definitions shared by both sites. tls.yml or plain.yml, selected by SECURITY in .env, adds authentication.
# Not a standalone file.

# Other sites keep logging while a site is down, so unbounded logs would fill the disk.
x-logging: &logging
  driver: json-file
  options: { max-size: 50m, max-file: "5" }

x-stays: &stays
  restart: unless-stopped
  logging: *logging

x-check: &check
  interval: 5s
  timeout: 5s
  retries: 12

x-clusters: &clusters
  Clusters__a__ClusterId: a
  Clusters__a__Membership__Invariant: Npgsql
  Clusters__b__ClusterId: b
  Clusters__b__Membership__Invariant: Npgsql

services:
  silo:
    <<: *stays
    image: ${SILO_IMAGE:-activeactive-silo}
    init: true
    stop_grace_period: 130s
    environment:
      OTEL_EXPORTER_OTLP_ENDPOINT: ${TRACES_URL:-}
      Silo__SiloPort: "11111"
      Silo__GatewayPort: "30000"
      Silo__OperationsUrl: http://0.0.0.0:8081
      Silo__OperationsKeyFile: /secrets/admin.key
      Membership__Invariant: Npgsql
      Arbiter__Kind: etcd
      Arbiter__Endpoints__0: http://etcd-a:2379
      Arbiter__Endpoints__1: http://etcd-b:2379
      Arbiter__Endpoints__2: http://etcd-w:2379
      Replication__KeyFile: /secrets/replication.key
      Replication__Hubs__a__BootstrapServers: ${HUB_A_SERVERS:-hub-a:9092}
      Replication__Hubs__a__ConnectionString: ${HUB_A_CONNECTION_STRING:-}
      Replication__Hubs__a__Protocol: ${HUB_PROTOCOL:-}
      Replication__Hubs__a__Hub: ${HUB_A_NAME:-replication}
      Replication__Hubs__a__Partitions: ${HUB_PARTITIONS:-8}
      Replication__Hubs__b__BootstrapServers: ${HUB_B_SERVERS:-hub-b:9092}
      Replication__Hubs__b__ConnectionString: ${HUB_B_CONNECTION_STRING:-}
      Replication__Hubs__b__Protocol: ${HUB_PROTOCOL:-}
      Replication__Hubs__b__Hub: ${HUB_B_NAME:-replication}
      Replication__Hubs__b__Partitions: ${HUB_PARTITIONS:-8}
      Streams__Hub: ${STREAMS_HUB:-}
      SiteLink__ListenUrl: https://0.0.0.0:8443
      SiteLink__CertificateFile: /secrets/site.pem
      SiteLink__PrivateKeyFile: /secrets/site.key
      SiteLink__AuthorityFile: /secrets/authority.pem
    healthcheck:
      <<: *check
      test: ["CMD", "probe", "127.0.0.1", "8081", "/readyz"]
      timeout: 6s
      # An application's start-up tasks count.
      start_period: 5m

  gateway:
    <<: *stays
    image: activeactive-gateway
    init: true
    stop_grace_period: 45s
    environment:
      OTEL_EXPORTER_OTLP_ENDPOINT: ${TRACES_URL:-}
      Gateway__AdminKeyFile: /secrets/admin.key
      Gateway__DataFolder: /data
      Gateway__LeaveTime: "00:00:05"
      Dns__Url: ${DNS_URL:-}
      Dns__Zone: ${DNS_ZONE:-shop.example}
      Dns__NameServer: ${DNS_NAME_SERVER:-ns.shop.example}
      Dns__Addresses__a: ${DNS_ADDRESSES_A:-127.0.0.1}
      Dns__Addresses__b: ${DNS_ADDRESSES_B:-127.0.0.2}
      Gateway__PublicUrl: http://0.0.0.0:8080
      Gateway__AdminUrl: http://0.0.0.0:8090
      <<: *clusters
    healthcheck:
      <<: *check
      test: ["CMD", "probe", "127.0.0.1", "8080", "/readyz"]
      timeout: 6s
      start_period: 5m

  # A web application that calls grains through AddActiveActiveClient. The shop has none.
  front:
    <<: *stays
    init: true
    stop_grace_period: 40s
    environment: *clusters
    healthcheck:
      <<: *check
      timeout: 6s
      start_period: 5m

  sql:
    <<: *stays
    image: postgres:17-alpine
    environment:
      POSTGRES_USER: orleans
      POSTGRES_DB: orleans
    healthcheck:
      <<: *check
      test: ["CMD-SHELL", "pg_isready -U orleans -d orleans"]

  store:
    <<: *stays
    image: redis:7.4-alpine
    # appendfsync always: an acknowledged write is on disk. noeviction: a full store rejects writes instead of evicting state.
    command: [redis-server, --appendonly, "yes", --appendfsync, always, --maxmemory-policy, noeviction, --save, ""]
    healthcheck: *check

  hub:
    <<: *stays
    image: apache/kafka:3.9.2
    profiles: [kafka]
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://localhost:9093
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: PLAINTEXT
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_AUTO_CREATE_TOPICS_ENABLE: "false"
      KAFKA_LOG_DIRS: /var/lib/kafka/data
      # Kafka leaves durability to replicas by default, and this broker has none.
      KAFKA_LOG_FLUSH_INTERVAL_MESSAGES: 1
      # retention.bytes of every topic, per partition. Set here, it also applies to a topic that exists.
      KAFKA_LOG_RETENTION_BYTES: ${HUB_RETENTION_BYTES:-4294967296}
    healthcheck:
      <<: *check
      test: ["CMD-SHELL", "/opt/kafka/bin/kafka-broker-api-versions.sh --bootstrap-server localhost:9092 >/dev/null"]
      interval: 10s
      timeout: 10s
      start_period: 20s

  # Creates the topic once. Silos wait for the hub on their own.
  hub-topic:
    image: apache/kafka:3.9.2
    profiles: [kafka]
    logging: *logging
    entrypoint: ["/opt/kafka/bin/kafka-topics.sh"]

  azurite:
    <<: *stays
    image: mcr.microsoft.com/azure-storage/azurite:3.34.0
    profiles: [eventhubs-emulator]
    healthcheck:
      <<: *check
      test: ["CMD", "nc", "-z", "127.0.0.1", "10000"]

  # No health check: the image is not guaranteed to have a shell or an HTTP client. Clients connect when it is ready.
  hub-emulator:
    <<: *stays
    image: mcr.microsoft.com/azure-messaging/eventhubs-emulator:2.1.0
    profiles: [eventhubs-emulator]
    environment:
      ACCEPT_EULA: ${EVENTHUBS_EMULATOR_ACCEPT_EULA:-N}

  # Resolves the shop's name by querying its site's gateway (docs/reference/traffic.md).
  names:
    <<: *stays
    image: powerdns/pdns-auth-49:4.9.8
    profiles: [dns]
    healthcheck:
      <<: *check
      test: ["CMD", "pdns_control", "rping"]

  # 3.5.28 and later do not serve stale reads after a pause or a leader change.
  etcd:
    <<: *stays
    image: quay.io/coreos/etcd:v3.5.36
    environment:
      ETCD_DATA_DIR: /etcd-data
      ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
      ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
      ETCD_INITIAL_CLUSTER: a=http://etcd-a:2380,b=http://etcd-b:2380,w=http://etcd-w:2380
      ETCD_INITIAL_CLUSTER_TOKEN: activeactive
      # Set only while a member is replaced.
      ETCD_INITIAL_CLUSTER_STATE:
      ETCD_PRE_VOTE: "true"
      ETCD_HEARTBEAT_INTERVAL: ${ETCD_HEARTBEAT:-100}
      ETCD_ELECTION_TIMEOUT: ${ETCD_ELECTION:-1000}
      ETCD_AUTO_COMPACTION_MODE: revision
      ETCD_AUTO_COMPACTION_RETENTION: "10000"
      ETCD_SNAPSHOT_COUNT: "10000"
    healthcheck:
      <<: *check
      test: ["CMD", "etcdctl", "endpoint", "health"]

  # Stores and arbiter without silos: docker compose run --rm operator show
  operator:
    image: activeactive-operator
    logging: *logging
    init: true

  # Gateways of both sites: docker compose run --rm client status
  client:
    image: activeactive-operator
    logging: *logging
    init: true
    entrypoint: [client]
    environment:
      ACTIVEACTIVE_GATEWAY: http://gateway-a:8080,http://gateway-b:8080
      ACTIVEACTIVE_ADMIN: http://gateway-a:8090,http://gateway-b:8090
      ACTIVEACTIVE_KEY_FILE: /secrets/admin.key

  # Writes keys and certificates.
  secrets:
    image: alpine/openssl:3.5.1
    logging: *logging
    environment:
      OWNER: "1654:1654"
    volumes: ["./make-secrets:/make-secrets:ro", "authority:/authority"]
