# The arbiter's third member. Run it in a location that survives the loss of either site.
# Written by src/LocalWorld/Deploying/ShopLayout.cs. After a change there, write it anew:
#   WRITE_SHOP_FILES=1 dotnet test -c Release --project tests/ActiveActive.Tests -- --filter-class '*.ShopFilesTests'
include: [networks.yml, volumes.yml]
services:
  etcd-w:
    extends: {file: "${SECURITY:-tls}.yml", service: etcd-w}
    environment: {ETCD_NAME: w}
    volumes: ['etcd-w:/etcd-data']
    depends_on:
      secrets: {condition: service_completed_successfully}
    networks: [intersite]
volumes:
  etcd-w: null
