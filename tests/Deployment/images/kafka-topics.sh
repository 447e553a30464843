#!/usr/bin/python3
"""--bootstrap-server HOST:PORT --create --if-not-exists --topic NAME --partitions N --config KEY=VALUE, as one CreateTopics request."""
import socket
import ssl
import struct
import sys

option = {key: value for key, value in zip(sys.argv, sys.argv[1:]) if key.startswith("--")}


def text(value: str) -> bytes:
    return struct.pack("!h", len(value)) + value.encode()


host, port = option["--bootstrap-server"].split(":")
key, value = option["--config"].split("=")
topic = text(option["--topic"]) + struct.pack("!ihii", int(option["--partitions"]), 1, 0, 1) + text(key) + text(value)
body = struct.pack("!hhi", 19, 0, 1) + text("topics") + struct.pack("!i", 1) + topic + struct.pack("!i", 10_000)
connection = socket.create_connection((host, int(port)), 60)
if "--command-config" in option:
    with open(option["--command-config"]) as file:
        setting = dict(line.strip().split("=") for line in file if "=" in line)
    tls = ssl.create_default_context(cafile=setting["ssl.truststore.location"])
    tls.load_cert_chain(setting["ssl.keystore.location"])
    connection = tls.wrap_socket(connection, server_hostname=host)
with connection as broker:
    broker.sendall(struct.pack("!i", len(body)) + body)
    answer = broker.makefile("rb").read(4 + 4 + 4 + 2 + len(option["--topic"]) + 2)
code = struct.unpack("!h", answer[-2:])[0]
print(f"topic {option['--topic']}: " + {0: "created", 36: "exists"}.get(code, f"error {code}"))
sys.exit(code not in (0, 36))
