# Site B: PostgreSQL (membership), Redis (grain state), a hub, a member of the arbiter, three silos and a gateway.
# Written by src/LocalWorld/Deploying/ShopLayout.cs. After a change there, write it anew:
#   WRITE_SHOP_FILES=1 dotnet test -c Release --project tests/ActiveActive.Tests -- --filter-class '*.ShopFilesTests'
include: [networks.yml, volumes.yml]
services:
  sql-b:
    extends: {file: "${SECURITY:-tls}.yml", service: sql-b}
    volumes: ['sql-b:/var/lib/postgresql/data']
    depends_on:
      secrets: {condition: service_completed_successfully}
    networks: [site-b]
  store-b:
    extends: {file: "${SECURITY:-tls}.yml", service: store-b}
    volumes: ['store-b:/data']
    depends_on:
      secrets: {condition: service_completed_successfully}
    networks: [site-b]
  hub-b:
    extends: {file: "${SECURITY:-tls}.yml", service: hub-b}
    volumes: ['hub-b:/var/lib/kafka/data']
    depends_on:
      secrets: {condition: service_completed_successfully}
    networks: [site-b, intersite]
  hub-topic-b:
    extends: {file: "${SECURITY:-tls}.yml", service: hub-topic-b}
    depends_on:
      hub-b: {condition: service_healthy}
    networks: [site-b]
  hub-redis-b:
    extends: {file: "${SECURITY:-tls}.yml", service: hub-redis-b}
    profiles: [redis-hub]
    volumes: ['hub-redis-b:/data']
    depends_on:
      secrets: {condition: service_completed_successfully}
    networks: [site-b, intersite]
  etcd-b:
    extends: {file: "${SECURITY:-tls}.yml", service: etcd-b}
    environment: {ETCD_NAME: b}
    volumes: ['etcd-b:/etcd-data']
    depends_on:
      secrets: {condition: service_completed_successfully}
    networks: [site-b, intersite]
  silo-b-1:
    extends: {file: "${SECURITY:-tls}.yml", service: silo-b}
    build: {context: "${SILO_SOURCE:-..}", target: silo}
    env_file:
      - {path: "${SETTINGS:-settings}/silo.env", required: false}
      - {path: "${SETTINGS:-settings}/silo-b.env", required: false}
    environment:
      Silo__Site: b
      Silo__ClusterId: b
      Silo__Name: b-1
      SiteLink__Peers__a__0: https://silo-a-1:8443
      SiteLink__Peers__a__1: https://silo-a-2:8443
      SiteLink__Peers__a__2: https://silo-a-3:8443
      Silo__Address: "172.30.2.11"
    depends_on:
      sql-b: {condition: service_healthy}
      store-b: {condition: service_healthy}
      secrets: {condition: service_completed_successfully}
    networks:
      site-b: {ipv4_address: "172.30.2.11"}
      intersite: null
  silo-b-2:
    extends: {file: "${SECURITY:-tls}.yml", service: silo-b}
    env_file:
      - {path: "${SETTINGS:-settings}/silo.env", required: false}
      - {path: "${SETTINGS:-settings}/silo-b.env", required: false}
    environment:
      Silo__Site: b
      Silo__ClusterId: b
      Silo__Name: b-2
      SiteLink__Peers__a__0: https://silo-a-1:8443
      SiteLink__Peers__a__1: https://silo-a-2:8443
      SiteLink__Peers__a__2: https://silo-a-3:8443
      Silo__Address: "172.30.2.12"
    depends_on:
      sql-b: {condition: service_healthy}
      store-b: {condition: service_healthy}
      secrets: {condition: service_completed_successfully}
    networks:
      site-b: {ipv4_address: "172.30.2.12"}
      intersite: null
  silo-b-3:
    extends: {file: "${SECURITY:-tls}.yml", service: silo-b}
    env_file:
      - {path: "${SETTINGS:-settings}/silo.env", required: false}
      - {path: "${SETTINGS:-settings}/silo-b.env", required: false}
    environment:
      Silo__Site: b
      Silo__ClusterId: b
      Silo__Name: b-3
      SiteLink__Peers__a__0: https://silo-a-1:8443
      SiteLink__Peers__a__1: https://silo-a-2:8443
      SiteLink__Peers__a__2: https://silo-a-3:8443
      Silo__Address: "172.30.2.13"
    depends_on:
      sql-b: {condition: service_healthy}
      store-b: {condition: service_healthy}
      secrets: {condition: service_completed_successfully}
    networks:
      site-b: {ipv4_address: "172.30.2.13"}
      intersite: null
  gateway-b:
    extends: {file: "${SECURITY:-tls}.yml", service: gateway-b}
    build: {context: "..", target: gateway}
    env_file:
      - {path: "${SETTINGS:-settings}/gateway.env", required: false}
      - {path: "${SETTINGS:-settings}/gateway-b.env", required: false}
    environment: {Gateway__Site: b, Gateway__Name: gateway-b}
    volumes: ['gateway-b:/data']
    depends_on:
      sql-b: {condition: service_healthy}
      secrets: {condition: service_completed_successfully}
    networks: [site-a, site-b]
  hub-emulator-b:
    extends: {file: services.yml, service: hub-emulator}
    environment: {BLOB_SERVER: azurite-b, METADATA_SERVER: azurite-b}
    volumes: ["./eventhubs-emulator/b.json:/Eventhubs_Emulator/ConfigFiles/Config.json:ro"]
    depends_on:
      azurite-b: {condition: service_healthy}
    networks: [site-b, intersite]
  azurite-b:
    extends: {file: services.yml, service: azurite}
    volumes: ['azurite-b:/data']
    networks: [site-b]
  names-b:
    extends: {file: services.yml, service: names}
    volumes: ["./pdns/b.conf:/etc/powerdns/pdns.conf:ro"]
    ports: ["${PUBLISH_ADDRESS:-127.0.0.1}:28053:5300/udp", "${PUBLISH_ADDRESS:-127.0.0.1}:28053:5300/tcp"]
    networks: [site-b]
volumes:
  sql-b: null
  store-b: null
  hub-b: null
  hub-redis-b: null
  etcd-b: null
  gateway-b: null
  azurite-b: null
