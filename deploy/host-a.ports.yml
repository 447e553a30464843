# The ports that site A exposes to the other hosts, and their addresses. Not a standalone file.
# Written by src/LocalWorld/Deploying/ShopLayout.cs. After a change there, write it anew:
#   WRITE_SHOP_FILES=1 dotnet test -c Release --project tests/ActiveActive.Tests -- --filter-class '*.ShopFilesTests'
services:
  # Here it only checks the secrets; on one machine it generates them.
  secrets:
    image: alpine/openssl:3.5.1
    entrypoint:
      - /bin/sh
      - "-c"
      - "[ -s /secrets/site.pem ] || [ -s /secrets/silo/site.pem ] || { echo 'SECRETS_A in .env is not the folder that deploy/make-secrets wrote for site a'; exit 1; }"
    volumes:
      - "${SECRETS_A:?set SECRETS_A in .env to the folder that deploy/make-secrets wrote for site a}:/secrets:ro"
  sql-a:
    ports: ["${HOST_A:?set HOST_A, HOST_B and HOST_W in .env}:5432:5432"]
  store-a:
    ports: ["${HOST_A:?set HOST_A, HOST_B and HOST_W in .env}:6379:6379"]
  hub-a:
    ports: ["${HOST_A:?set HOST_A, HOST_B and HOST_W in .env}:9092:9092"]
  hub-redis-a:
    ports: ["${HOST_A:?set HOST_A, HOST_B and HOST_W in .env}:6380:6380"]
  etcd-a:
    ports:
      - "${HOST_A:?set HOST_A, HOST_B and HOST_W in .env}:2379:2379"
      - "${HOST_A:?set HOST_A, HOST_B and HOST_W in .env}:2380:2380"
    extra_hosts:
      - "sql-b:${HOST_B}"
      - "store-b:${HOST_B}"
      - "hub-b:${HOST_B}"
      - "hub-redis-b:${HOST_B}"
      - "etcd-b:${HOST_B}"
      - "silo-b-1:${HOST_B}"
      - "silo-b-2:${HOST_B}"
      - "silo-b-3:${HOST_B}"
      - "gateway-b:${HOST_B}"
      - "etcd-w:${HOST_W}"
  # Silos share the host's address, so each has its own ports.
  silo-a-1:
    environment:
      Silo__Address: "${HOST_A:?set HOST_A, HOST_B and HOST_W in .env}"
      Silo__ListenAddress: "0.0.0.0"
      Silo__SiloPort: "11111"
      Silo__GatewayPort: "30001"
      SiteLink__Peers__b__0: https://silo-b-1:8441
      SiteLink__Peers__b__1: https://silo-b-2:8442
      SiteLink__Peers__b__2: https://silo-b-3:8443
    ports:
      - "${HOST_A:?set HOST_A, HOST_B and HOST_W in .env}:11111:11111"
      - "${HOST_A:?set HOST_A, HOST_B and HOST_W in .env}:30001:30001"
      - "${HOST_A:?set HOST_A, HOST_B and HOST_W in .env}:8441:8443"
    extra_hosts:
      - "sql-b:${HOST_B}"
      - "store-b:${HOST_B}"
      - "hub-b:${HOST_B}"
      - "hub-redis-b:${HOST_B}"
      - "etcd-b:${HOST_B}"
      - "silo-b-1:${HOST_B}"
      - "silo-b-2:${HOST_B}"
      - "silo-b-3:${HOST_B}"
      - "gateway-b:${HOST_B}"
      - "etcd-w:${HOST_W}"
  silo-a-2:
    environment:
      Silo__Address: "${HOST_A:?set HOST_A, HOST_B and HOST_W in .env}"
      Silo__ListenAddress: "0.0.0.0"
      Silo__SiloPort: "11112"
      Silo__GatewayPort: "30002"
      SiteLink__Peers__b__0: https://silo-b-1:8441
      SiteLink__Peers__b__1: https://silo-b-2:8442
      SiteLink__Peers__b__2: https://silo-b-3:8443
    ports:
      - "${HOST_A:?set HOST_A, HOST_B and HOST_W in .env}:11112:11112"
      - "${HOST_A:?set HOST_A, HOST_B and HOST_W in .env}:30002:30002"
      - "${HOST_A:?set HOST_A, HOST_B and HOST_W in .env}:8442:8443"
    extra_hosts:
      - "sql-b:${HOST_B}"
      - "store-b:${HOST_B}"
      - "hub-b:${HOST_B}"
      - "hub-redis-b:${HOST_B}"
      - "etcd-b:${HOST_B}"
      - "silo-b-1:${HOST_B}"
      - "silo-b-2:${HOST_B}"
      - "silo-b-3:${HOST_B}"
      - "gateway-b:${HOST_B}"
      - "etcd-w:${HOST_W}"
  silo-a-3:
    environment:
      Silo__Address: "${HOST_A:?set HOST_A, HOST_B and HOST_W in .env}"
      Silo__ListenAddress: "0.0.0.0"
      Silo__SiloPort: "11113"
      Silo__GatewayPort: "30003"
      SiteLink__Peers__b__0: https://silo-b-1:8441
      SiteLink__Peers__b__1: https://silo-b-2:8442
      SiteLink__Peers__b__2: https://silo-b-3:8443
    ports:
      - "${HOST_A:?set HOST_A, HOST_B and HOST_W in .env}:11113:11113"
      - "${HOST_A:?set HOST_A, HOST_B and HOST_W in .env}:30003:30003"
      - "${HOST_A:?set HOST_A, HOST_B and HOST_W in .env}:8443:8443"
    extra_hosts:
      - "sql-b:${HOST_B}"
      - "store-b:${HOST_B}"
      - "hub-b:${HOST_B}"
      - "hub-redis-b:${HOST_B}"
      - "etcd-b:${HOST_B}"
      - "silo-b-1:${HOST_B}"
      - "silo-b-2:${HOST_B}"
      - "silo-b-3:${HOST_B}"
      - "gateway-b:${HOST_B}"
      - "etcd-w:${HOST_W}"
  gateway-a:
    ports: ["${HOST_A:?set HOST_A, HOST_B and HOST_W in .env}:8090:8090"]
    extra_hosts:
      - "sql-b:${HOST_B}"
      - "store-b:${HOST_B}"
      - "hub-b:${HOST_B}"
      - "hub-redis-b:${HOST_B}"
      - "etcd-b:${HOST_B}"
      - "silo-b-1:${HOST_B}"
      - "silo-b-2:${HOST_B}"
      - "silo-b-3:${HOST_B}"
      - "gateway-b:${HOST_B}"
      - "etcd-w:${HOST_W}"
  ownership:
    extra_hosts:
      - "sql-b:${HOST_B}"
      - "store-b:${HOST_B}"
      - "hub-b:${HOST_B}"
      - "hub-redis-b:${HOST_B}"
      - "etcd-b:${HOST_B}"
      - "silo-b-1:${HOST_B}"
      - "silo-b-2:${HOST_B}"
      - "silo-b-3:${HOST_B}"
      - "gateway-b:${HOST_B}"
      - "etcd-w:${HOST_W}"
  operator:
    extra_hosts:
      - "sql-b:${HOST_B}"
      - "store-b:${HOST_B}"
      - "hub-b:${HOST_B}"
      - "hub-redis-b:${HOST_B}"
      - "etcd-b:${HOST_B}"
      - "silo-b-1:${HOST_B}"
      - "silo-b-2:${HOST_B}"
      - "silo-b-3:${HOST_B}"
      - "gateway-b:${HOST_B}"
      - "etcd-w:${HOST_W}"
  # The other gateway serves its callers elsewhere.
  client:
    extends: {file: "${SECURITY:-tls}.yml", service: client-of-host-a}
    extra_hosts:
      - "sql-b:${HOST_B}"
      - "store-b:${HOST_B}"
      - "hub-b:${HOST_B}"
      - "hub-redis-b:${HOST_B}"
      - "etcd-b:${HOST_B}"
      - "silo-b-1:${HOST_B}"
      - "silo-b-2:${HOST_B}"
      - "silo-b-3:${HOST_B}"
      - "gateway-b:${HOST_B}"
      - "etcd-w:${HOST_W}"
