# What the sites reach of the witness, and where it finds them. Not to be started by itself.
services:
  etcd-w:
    extra_hosts: ["etcd-a:${HOST_A:?set HOST_A, HOST_B and HOST_W in .env}", "etcd-b:${HOST_B}"]
    ports: ["${HOST_W:?set HOST_A, HOST_B and HOST_W in .env}:2379:2379", "${HOST_W}:2380:2380"]
    # On one machine it waits for its certificate to be made.
    depends_on: !reset {}
