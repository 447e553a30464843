# etcd with a shell, which its own image lacks, and which start/outlast needs.
FROM quay.io/coreos/etcd:v3.5.36 AS etcd

FROM alpine/openssl:3.5.1 AS arbiter
COPY --from=etcd /usr/local/bin/etcd /usr/local/bin/etcdctl /usr/local/bin/
