# What keeps a host of a deployment going while nobody looks. Not a standalone file.
x-stays: &stays
  restart: unless-stopped
  init: true
  network_mode: none
  logging: { driver: json-file, options: { max-size: 50m, max-file: "5" } }

services:
  certificates:
    <<: *stays
    image: alpine/openssl:3.5.1
    entrypoint: [/bin/sh, -c, 'while true; do sh /start/renew /secrets/*; sleep 60; done']
    volumes: ["./start:/start:ro"]

  # The only container that can reach the engine. It has no network, and takes no input.
  starter:
    <<: *stays
    image: docker:28-cli
    entrypoint: [/bin/sh, /start/starter]
    read_only: true
    volumes: ["./start:/start:ro", "${DOCKER_SOCKET:-/var/run/docker.sock}:/var/run/docker.sock"]
