# The ports that the witness exposes to the sites, and their addresses. Not a standalone file.
# Written by src/LocalWorld/Deploying/ShopLayout.cs. After a change there, write it anew:
#   WRITE_SHOP_FILES=1 dotnet test -c Release --project tests/ActiveActive.Tests -- --filter-class '*.ShopFilesTests'
services:
  etcd-w:
    # Only the single-machine setup waits for the certificate to be issued.
    depends_on: !reset {}
    ports:
      - "${HOST_W:?set HOST_A, HOST_B and HOST_W in .env}:2379:2379"
      - "${HOST_W:?set HOST_A, HOST_B and HOST_W in .env}:2380:2380"
    extra_hosts: ["etcd-a:${HOST_A:?set HOST_A, HOST_B and HOST_W in .env}", "etcd-b:${HOST_B}"]
