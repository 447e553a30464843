# Site A: PostgreSQL (membership), Redis (grain state), a hub, a member of the arbiter, three silos and a gateway.
include: [networks.yml, volumes.yml]

x-silo: &silo
  Silo__Site: a
  Silo__ClusterId: a
  SiteLink__Peers__b__0: https://silo-b-1:8443
  SiteLink__Peers__b__1: https://silo-b-2:8443
  SiteLink__Peers__b__2: https://silo-b-3:8443

x-silo-settings: &silo-settings
  - { path: "${SETTINGS:-settings}/silo.env", required: false }
  - { path: "${SETTINGS:-settings}/silo-a.env", required: false }

x-needs: &needs
  secrets: { condition: service_completed_successfully }
  sql-a: { condition: service_healthy }
  store-a: { condition: service_healthy }

services:
  sql-a:
    extends: { file: "${SECURITY:-plain}.yml", service: sql-a }
    depends_on:
      secrets: { condition: service_completed_successfully }
    volumes: ["sql-a:/var/lib/postgresql/data"]
    networks: [site-a]

  store-a:
    extends: { file: "${SECURITY:-plain}.yml", service: store-a }
    depends_on:
      secrets: { condition: service_completed_successfully }
    volumes: ["store-a:/data"]
    networks: [site-a]

  hub-a:
    extends: { file: "${SECURITY:-plain}.yml", service: hub-a }
    depends_on:
      secrets: { condition: service_completed_successfully }
    volumes: ["hub-a:/var/lib/kafka/data"]
    networks: [site-a, intersite]

  hub-topic-a:
    extends: { file: "${SECURITY:-plain}.yml", service: hub-topic-a }
    depends_on:
      hub-a: { condition: service_healthy }
    networks: [site-a]

  hub-redis-a:
    extends: { file: "${SECURITY:-plain}.yml", service: hub-redis-a }
    profiles: [redis-hub]
    depends_on:
      secrets: { condition: service_completed_successfully }
    volumes: ["hub-redis-a:/data"]
    networks: [site-a, intersite]

  hub-emulator-a:
    extends: { file: services.yml, service: hub-emulator }
    environment:
      BLOB_SERVER: azurite-a
      METADATA_SERVER: azurite-a
    volumes: ["./eventhubs-emulator/a.json:/Eventhubs_Emulator/ConfigFiles/Config.json:ro"]
    depends_on:
      azurite-a: { condition: service_healthy }
    networks: [site-a, intersite]

  azurite-a:
    extends: { file: services.yml, service: azurite }
    volumes: ["azurite-a:/data"]
    networks: [site-a]

  silo-a-1:
    extends: { file: "${SECURITY:-plain}.yml", service: silo-a }
    build: { context: "${SILO_SOURCE:-..}", target: silo }
    env_file: *silo-settings
    environment:
      <<: *silo
      Silo__Name: a-1
      Silo__Address: 172.30.1.11
    depends_on: *needs
    networks:
      site-a: { ipv4_address: 172.30.1.11 }
      intersite:

  silo-a-2:
    extends: { file: "${SECURITY:-plain}.yml", service: silo-a }
    env_file: *silo-settings
    environment:
      <<: *silo
      Silo__Name: a-2
      Silo__Address: 172.30.1.12
    depends_on: *needs
    networks:
      site-a: { ipv4_address: 172.30.1.12 }
      intersite:

  silo-a-3:
    extends: { file: "${SECURITY:-plain}.yml", service: silo-a }
    env_file: *silo-settings
    environment:
      <<: *silo
      Silo__Name: a-3
      Silo__Address: 172.30.1.13
    depends_on: *needs
    networks:
      site-a: { ipv4_address: 172.30.1.13 }
      intersite:

  gateway-a:
    extends: { file: "${SECURITY:-plain}.yml", service: gateway-a }
    build: { context: .., target: gateway }
    env_file:
      - { path: "${SETTINGS:-settings}/gateway.env", required: false }
      - { path: "${SETTINGS:-settings}/gateway-a.env", required: false }
    environment:
      Gateway__Site: a
      Gateway__Name: gateway-a
    volumes: ["gateway-a:/data"]
    depends_on:
      secrets: { condition: service_completed_successfully }
      sql-a: { condition: service_healthy }
    networks: [site-a, site-b]

  names-a:
    extends: { file: services.yml, service: names }
    volumes: ["./pdns/a.conf:/etc/powerdns/pdns.conf:ro"]
    ports: ["${PUBLISH_ADDRESS:-127.0.0.1}:18053:5300/udp", "${PUBLISH_ADDRESS:-127.0.0.1}:18053:5300/tcp"]
    networks: [site-a]

  etcd-a:
    extends: { file: "${SECURITY:-plain}.yml", service: etcd-a }
    depends_on:
      secrets: { condition: service_completed_successfully }
    environment:
      ETCD_NAME: a
    volumes: ["etcd-a:/etcd-data"]
    networks: [site-a, intersite]

  # Creates the ownership groups of strong state, once; does nothing if they exist.
  ownership:
    extends: { file: "${SECURITY:-plain}.yml", service: operator }
    build: { context: .., target: operator }
    restart: on-failure
    command: [create, --wait, "120"]
    # For Silo__ServiceId.
    env_file: *silo-settings
    depends_on:
      store-a: { condition: service_healthy }
      etcd-a: { condition: service_healthy }
    networks: [site-a, site-b, intersite]

volumes:
  sql-a:
  store-a:
  hub-a:
  hub-redis-a:
  azurite-a:
  gateway-a:
  etcd-a:
