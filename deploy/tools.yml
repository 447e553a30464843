# For operators, on either host: docker compose run --rm operator show; docker compose run --rm client status (docs/reference/compose.md).
# Written by src/LocalWorld/Deploying/ShopLayout.cs. After a change there, write it anew:
#   WRITE_SHOP_FILES=1 dotnet test -c Release --project tests/ActiveActive.Tests -- --filter-class '*.ShopFilesTests'
include: [networks.yml, volumes.yml]
services:
  operator:
    extends: {file: "${SECURITY:-tls}.yml", service: operator}
    build: {context: "..", target: operator}
    profiles: [tools]
    # Backups are owned by root and readable only by root.
    user: "0"
    working_dir: /backups
    volumes: ["${BACKUPS:-../backups}:/backups"]
    networks: [site-a, site-b, intersite]
  client:
    extends: {file: "${SECURITY:-tls}.yml", service: client}
    profiles: [tools]
    networks: [site-a, site-b]
