# What stands in for the images that the deployment takes from registries: programs of this machine (the image 'machine', see images.py), each with the
# user, folders and environment that the real one has. A stage is named after the last part of the image's name.
FROM machine AS aspnet
ENV APP_UID=1654 ASPNETCORE_HTTP_PORTS=8080 DOTNET_RUNNING_IN_CONTAINER=true
# As in a local world. Eight hosts that all optimise their code take half of a small machine for minutes.
ENV DOTNET_TieredPGO=0 DOTNET_TC_CallCountThreshold=200 DOTNET_EnableWriteXorExecute=0 DOTNET_gcServer=0

FROM machine AS sdk
# No certificate authority can be asked from here whether a package is still signed well.
ENV DOTNET_NOLOGO=1 NUGET_CERT_REVOCATION_MODE=offline RestoreSources=/packages
COPY packages /packages

FROM machine AS openssl
ENTRYPOINT ["openssl"]

FROM machine AS postgres
COPY postgres /usr/local/bin/docker-entrypoint.sh
RUN mkdir -p /var/lib/postgresql/data && ln -s /usr/lib/postgresql/*/bin/* /usr/local/bin/
STOPSIGNAL SIGINT
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["postgres"]

FROM machine AS redis
WORKDIR /data
RUN chown redis:redis .
COPY redis /usr/local/bin/docker-entrypoint.sh
ENTRYPOINT ["docker-entrypoint.sh"]

# Kafka is not to be had as a package: the project's own broker, which speaks its protocol, stands in for it.
FROM machine AS kafka
COPY kafka /entrypoint
COPY kafka-*.sh /opt/kafka/bin/
COPY broker /opt/broker
RUN mkdir -p /var/lib/kafka/data && chown 1000:1000 /var/lib/kafka/data
USER 1000:1000
ENTRYPOINT ["/entrypoint"]

FROM machine AS pdns-auth-49
RUN mkdir -p /run/pdns && chown pdns:pdns /run/pdns
USER pdns
ENTRYPOINT ["tini", "--", "pdns_server", "--daemon=no", "--guardian=no", "--disable-syslog", "--write-pid=no"]

FROM machine AS etcd
ENV ETCDCTL_API=3
RUN cp /usr/bin/etcd /usr/bin/etcdctl /usr/local/bin/
CMD ["etcd"]

FROM machine AS docker
COPY docker /usr/local/bin/

FROM machine AS prometheus
WORKDIR /prometheus
RUN chown 65534:65534 .
USER 65534:65534
# Debian's has another default path.
ENTRYPOINT ["prometheus", "--storage.tsdb.path=data/"]

FROM machine AS alertmanager
WORKDIR /alertmanager
RUN chown 65534:65534 . && ln -s prometheus-alertmanager /usr/bin/alertmanager
USER 65534:65534
ENTRYPOINT ["alertmanager"]
