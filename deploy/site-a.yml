# Site A: PostgreSQL (membership), Redis (grain state), a hub, a member of the arbiter, three silos and a gateway.
# Written by src/LocalWorld/Deploying/ShopLayout.cs. After a change there, write it anew:
#   WRITE_SHOP_FILES=1 dotnet test -c Release --project tests/ActiveActive.Tests -- --filter-class '*.ShopFilesTests'
include: [networks.yml, volumes.yml]
services:
  sql-a:
    extends: {file: "${SECURITY:-tls}.yml", service: sql-a}
    volumes: ['sql-a:/var/lib/postgresql/data']
    depends_on:
      secrets: {condition: service_completed_successfully}
    networks: [site-a]
  store-a:
    extends: {file: "${SECURITY:-tls}.yml", service: store-a}
    volumes: ['store-a:/data']
    depends_on:
      secrets: {condition: service_completed_successfully}
    networks: [site-a]
  hub-a:
    extends: {file: "${SECURITY:-tls}.yml", service: hub-a}
    volumes: ['hub-a:/var/lib/kafka/data']
    depends_on:
      secrets: {condition: service_completed_successfully}
    networks: [site-a, intersite]
  hub-topic-a:
    extends: {file: "${SECURITY:-tls}.yml", service: hub-topic-a}
    depends_on:
      hub-a: {condition: service_healthy}
    networks: [site-a]
  hub-redis-a:
    extends: {file: "${SECURITY:-tls}.yml", service: hub-redis-a}
    profiles: [redis-hub]
    volumes: ['hub-redis-a:/data']
    depends_on:
      secrets: {condition: service_completed_successfully}
    networks: [site-a, intersite]
  etcd-a:
    extends: {file: "${SECURITY:-tls}.yml", service: etcd-a}
    environment: {ETCD_NAME: a}
    volumes: ['etcd-a:/etcd-data']
    depends_on:
      secrets: {condition: service_completed_successfully}
    networks: [site-a, intersite]
  silo-a-1:
    extends: {file: "${SECURITY:-tls}.yml", service: silo-a}
    build: {context: "${SILO_SOURCE:-..}", target: silo}
    env_file:
      - {path: "${SETTINGS:-settings}/silo.env", required: false}
      - {path: "${SETTINGS:-settings}/silo-a.env", required: false}
    environment:
      Silo__Site: a
      Silo__ClusterId: a
      Silo__Name: a-1
      SiteLink__Peers__b__0: https://silo-b-1:8443
      SiteLink__Peers__b__1: https://silo-b-2:8443
      SiteLink__Peers__b__2: https://silo-b-3:8443
      Silo__Address: "172.30.1.11"
    depends_on:
      sql-a: {condition: service_healthy}
      store-a: {condition: service_healthy}
      secrets: {condition: service_completed_successfully}
    networks:
      site-a: {ipv4_address: "172.30.1.11"}
      intersite: null
  silo-a-2:
    extends: {file: "${SECURITY:-tls}.yml", service: silo-a}
    env_file:
      - {path: "${SETTINGS:-settings}/silo.env", required: false}
      - {path: "${SETTINGS:-settings}/silo-a.env", required: false}
    environment:
      Silo__Site: a
      Silo__ClusterId: a
      Silo__Name: a-2
      SiteLink__Peers__b__0: https://silo-b-1:8443
      SiteLink__Peers__b__1: https://silo-b-2:8443
      SiteLink__Peers__b__2: https://silo-b-3:8443
      Silo__Address: "172.30.1.12"
    depends_on:
      sql-a: {condition: service_healthy}
      store-a: {condition: service_healthy}
      secrets: {condition: service_completed_successfully}
    networks:
      site-a: {ipv4_address: "172.30.1.12"}
      intersite: null
  silo-a-3:
    extends: {file: "${SECURITY:-tls}.yml", service: silo-a}
    env_file:
      - {path: "${SETTINGS:-settings}/silo.env", required: false}
      - {path: "${SETTINGS:-settings}/silo-a.env", required: false}
    environment:
      Silo__Site: a
      Silo__ClusterId: a
      Silo__Name: a-3
      SiteLink__Peers__b__0: https://silo-b-1:8443
      SiteLink__Peers__b__1: https://silo-b-2:8443
      SiteLink__Peers__b__2: https://silo-b-3:8443
      Silo__Address: "172.30.1.13"
    depends_on:
      sql-a: {condition: service_healthy}
      store-a: {condition: service_healthy}
      secrets: {condition: service_completed_successfully}
    networks:
      site-a: {ipv4_address: "172.30.1.13"}
      intersite: null
  gateway-a:
    extends: {file: "${SECURITY:-tls}.yml", service: gateway-a}
    build: {context: "..", target: gateway}
    env_file:
      - {path: "${SETTINGS:-settings}/gateway.env", required: false}
      - {path: "${SETTINGS:-settings}/gateway-a.env", required: false}
    environment: {Gateway__Site: a, Gateway__Name: gateway-a}
    volumes: ['gateway-a:/data']
    depends_on:
      sql-a: {condition: service_healthy}
      secrets: {condition: service_completed_successfully}
    networks: [site-a, site-b]
  hub-emulator-a:
    extends: {file: services.yml, service: hub-emulator}
    environment: {BLOB_SERVER: azurite-a, METADATA_SERVER: azurite-a}
    volumes: ["./eventhubs-emulator/a.json:/Eventhubs_Emulator/ConfigFiles/Config.json:ro"]
    depends_on:
      azurite-a: {condition: service_healthy}
    networks: [site-a, intersite]
  azurite-a:
    extends: {file: services.yml, service: azurite}
    volumes: ['azurite-a:/data']
    networks: [site-a]
  names-a:
    extends: {file: services.yml, service: names}
    volumes: ["./pdns/a.conf:/etc/powerdns/pdns.conf:ro"]
    ports: ["${PUBLISH_ADDRESS:-127.0.0.1}:18053:5300/udp", "${PUBLISH_ADDRESS:-127.0.0.1}:18053:5300/tcp"]
    networks: [site-a]
  # Creates the ownership groups of strong state, once; does nothing if they exist.
  ownership:
    extends: {file: "${SECURITY:-tls}.yml", service: operator}
    build: {context: "..", target: operator}
    restart: on-failure
    command: [create, "--wait", "120"]
    # For Silo__ServiceId.
    env_file:
      - {path: "${SETTINGS:-settings}/silo.env", required: false}
      - {path: "${SETTINGS:-settings}/silo-a.env", required: false}
    depends_on:
      store-a: {condition: service_healthy}
      etcd-a: {condition: service_healthy}
    networks: [site-a, site-b, intersite]
volumes:
  sql-a: null
  store-a: null
  hub-a: null
  hub-redis-a: null
  etcd-a: null
  gateway-a: null
  azurite-a: null
