# The ports that site B exposes to the other hosts, and their addresses. Not a standalone file.
# Written by src/LocalWorld/Deploying/ShopLayout.cs. After a change there, write it anew:
#   WRITE_SHOP_FILES=1 dotnet test -c Release --project tests/ActiveActive.Tests -- --filter-class '*.ShopFilesTests'
services:
  # Here it only checks the secrets; on one machine it generates them.
  secrets:
    image: alpine/openssl:3.5.1
    entrypoint:
      - /bin/sh
      - "-c"
      - "[ -s /secrets/site.pem ] || [ -s /secrets/silo/site.pem ] || { echo 'SECRETS_B in .env is not the folder that deploy/make-secrets wrote for site b'; exit 1; }"
    volumes:
      - "${SECRETS_B:?set SECRETS_B in .env to the folder that deploy/make-secrets wrote for site b}:/secrets:ro"
  sql-b:
    ports: ["${HOST_B:?set HOST_A, HOST_B and HOST_W in .env}:5432:5432"]
  store-b:
    ports: ["${HOST_B:?set HOST_A, HOST_B and HOST_W in .env}:6379:6379"]
  hub-b:
    ports: ["${HOST_B:?set HOST_A, HOST_B and HOST_W in .env}:9092:9092"]
  hub-redis-b:
    ports: ["${HOST_B:?set HOST_A, HOST_B and HOST_W in .env}:6380:6380"]
  etcd-b:
    ports:
      - "${HOST_B:?set HOST_A, HOST_B and HOST_W in .env}:2379:2379"
      - "${HOST_B:?set HOST_A, HOST_B and HOST_W in .env}:2380:2380"
    extra_hosts:
      - "sql-a:${HOST_A}"
      - "store-a:${HOST_A}"
      - "hub-a:${HOST_A}"
      - "hub-redis-a:${HOST_A}"
      - "etcd-a:${HOST_A}"
      - "silo-a-1:${HOST_A}"
      - "silo-a-2:${HOST_A}"
      - "silo-a-3:${HOST_A}"
      - "gateway-a:${HOST_A}"
      - "etcd-w:${HOST_W}"
  # Silos share the host's address, so each has its own ports.
  silo-b-1:
    environment:
      Silo__Address: "${HOST_B:?set HOST_A, HOST_B and HOST_W in .env}"
      Silo__ListenAddress: "0.0.0.0"
      Silo__SiloPort: "11111"
      Silo__GatewayPort: "30001"
      SiteLink__Peers__a__0: https://silo-a-1:8441
      SiteLink__Peers__a__1: https://silo-a-2:8442
      SiteLink__Peers__a__2: https://silo-a-3:8443
    ports:
      - "${HOST_B:?set HOST_A, HOST_B and HOST_W in .env}:11111:11111"
      - "${HOST_B:?set HOST_A, HOST_B and HOST_W in .env}:30001:30001"
      - "${HOST_B:?set HOST_A, HOST_B and HOST_W in .env}:8441:8443"
    extra_hosts:
      - "sql-a:${HOST_A}"
      - "store-a:${HOST_A}"
      - "hub-a:${HOST_A}"
      - "hub-redis-a:${HOST_A}"
      - "etcd-a:${HOST_A}"
      - "silo-a-1:${HOST_A}"
      - "silo-a-2:${HOST_A}"
      - "silo-a-3:${HOST_A}"
      - "gateway-a:${HOST_A}"
      - "etcd-w:${HOST_W}"
  silo-b-2:
    environment:
      Silo__Address: "${HOST_B:?set HOST_A, HOST_B and HOST_W in .env}"
      Silo__ListenAddress: "0.0.0.0"
      Silo__SiloPort: "11112"
      Silo__GatewayPort: "30002"
      SiteLink__Peers__a__0: https://silo-a-1:8441
      SiteLink__Peers__a__1: https://silo-a-2:8442
      SiteLink__Peers__a__2: https://silo-a-3:8443
    ports:
      - "${HOST_B:?set HOST_A, HOST_B and HOST_W in .env}:11112:11112"
      - "${HOST_B:?set HOST_A, HOST_B and HOST_W in .env}:30002:30002"
      - "${HOST_B:?set HOST_A, HOST_B and HOST_W in .env}:8442:8443"
    extra_hosts:
      - "sql-a:${HOST_A}"
      - "store-a:${HOST_A}"
      - "hub-a:${HOST_A}"
      - "hub-redis-a:${HOST_A}"
      - "etcd-a:${HOST_A}"
      - "silo-a-1:${HOST_A}"
      - "silo-a-2:${HOST_A}"
      - "silo-a-3:${HOST_A}"
      - "gateway-a:${HOST_A}"
      - "etcd-w:${HOST_W}"
  silo-b-3:
    environment:
      Silo__Address: "${HOST_B:?set HOST_A, HOST_B and HOST_W in .env}"
      Silo__ListenAddress: "0.0.0.0"
      Silo__SiloPort: "11113"
      Silo__GatewayPort: "30003"
      SiteLink__Peers__a__0: https://silo-a-1:8441
      SiteLink__Peers__a__1: https://silo-a-2:8442
      SiteLink__Peers__a__2: https://silo-a-3:8443
    ports:
      - "${HOST_B:?set HOST_A, HOST_B and HOST_W in .env}:11113:11113"
      - "${HOST_B:?set HOST_A, HOST_B and HOST_W in .env}:30003:30003"
      - "${HOST_B:?set HOST_A, HOST_B and HOST_W in .env}:8443:8443"
    extra_hosts:
      - "sql-a:${HOST_A}"
      - "store-a:${HOST_A}"
      - "hub-a:${HOST_A}"
      - "hub-redis-a:${HOST_A}"
      - "etcd-a:${HOST_A}"
      - "silo-a-1:${HOST_A}"
      - "silo-a-2:${HOST_A}"
      - "silo-a-3:${HOST_A}"
      - "gateway-a:${HOST_A}"
      - "etcd-w:${HOST_W}"
  gateway-b:
    # Also on site a's port, since DNS can fail over only to the same one.
    ports:
      - "${HOST_B:?set HOST_A, HOST_B and HOST_W in .env}:8090:8090"
      - "${PUBLISH_ADDRESS:-127.0.0.1}:18080:8080"
    extra_hosts:
      - "sql-a:${HOST_A}"
      - "store-a:${HOST_A}"
      - "hub-a:${HOST_A}"
      - "hub-redis-a:${HOST_A}"
      - "etcd-a:${HOST_A}"
      - "silo-a-1:${HOST_A}"
      - "silo-a-2:${HOST_A}"
      - "silo-a-3:${HOST_A}"
      - "gateway-a:${HOST_A}"
      - "etcd-w:${HOST_W}"
  operator:
    extends: {file: "${SECURITY:-tls}.yml", service: operator-of-host-b}
    extra_hosts:
      - "sql-a:${HOST_A}"
      - "store-a:${HOST_A}"
      - "hub-a:${HOST_A}"
      - "hub-redis-a:${HOST_A}"
      - "etcd-a:${HOST_A}"
      - "silo-a-1:${HOST_A}"
      - "silo-a-2:${HOST_A}"
      - "silo-a-3:${HOST_A}"
      - "gateway-a:${HOST_A}"
      - "etcd-w:${HOST_W}"
  # The other gateway serves its callers elsewhere.
  client:
    extends: {file: "${SECURITY:-tls}.yml", service: client-of-host-b}
    extra_hosts:
      - "sql-a:${HOST_A}"
      - "store-a:${HOST_A}"
      - "hub-a:${HOST_A}"
      - "hub-redis-a:${HOST_A}"
      - "etcd-a:${HOST_A}"
      - "silo-a-1:${HOST_A}"
      - "silo-a-2:${HOST_A}"
      - "silo-a-3:${HOST_A}"
      - "gateway-a:${HOST_A}"
      - "etcd-w:${HOST_W}"
  prometheus:
    extends: {file: "${SECURITY:-tls}.yml", service: prometheus-of-host-b}
