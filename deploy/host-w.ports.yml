# The ports that the witness exposes to the sites, and their addresses. Not a standalone file.
services:
  etcd-w:
    extra_hosts: ["etcd-a:${HOST_A:?set HOST_A, HOST_B and HOST_W in .env}", "etcd-b:${HOST_B}"]
    ports: ["${HOST_W:?set HOST_A, HOST_B and HOST_W in .env}:2379:2379", "${HOST_W}:2380:2380"]
    # Only the single-machine setup waits for the certificate to be issued.
    depends_on: !reset {}
