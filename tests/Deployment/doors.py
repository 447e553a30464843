"""Tries each door of the running deployment without its credential, and with it, so that a closed door is not just a wrong address (docs/reference/security.md)."""
import re
import subprocess
from collections.abc import Callable

Compose = Callable[..., str]

CURL = "curl --silent --max-time 120 --output /dev/null --write-out 'status %{http_code}'"
HTTPS = f"{CURL} --cacert /secrets/services.pem"
PSQL = "/usr/lib/postgresql/*/bin/psql --no-password --no-align --tuples-only"
BY_CERTIFICATE = "dbname=orleans sslmode=verify-full sslrootcert=/secrets/services.pem sslcert=/secrets/service.pem sslkey=/secrets/service.pem"
REDIS = "redis-cli -h store-a --tls --cacert /secrets/services.pem"
AS_SILO = f"REDISCLI_AUTH=$(head -n 1 /secrets/store-a-silo.password) {REDIS} --user silo"
ETCD = f"{CURL} --insecure --data '{{\"key\":\"eA==\"}}' https://etcd-a:2379/v3/kv/range"
PRICE = """--request PUT --json '{"name":"Cup","priceCents":0}' https://gateway-a:8080/shop/products/cup"""
# That of silo-a-2, whose name may lead to its other network.
SILO_PORT = "172.30.1.12:11111"
# A silo greets another one at once, so one byte tells that the caller is in.
GREETED = f"echo greeted $(head -c 1 <(timeout 60 openssl s_client -quiet -connect {SILO_PORT} {{}} < /dev/null 2> /dev/null) | wc -c)"
KAFKA = "openssl s_client -tls1_2 -connect hub-a:9092 {} < /dev/null > /dev/null 2>&1; echo exit $?"


def key(name: str) -> str:
    return f"--header @<(echo Authorization: Bearer $(head -n 1 /secrets/{name}.key))"


# From inside which service, what is tried, and what has to come of it.
DOORS = [
    ("gateway-a", f"{HTTPS} {PRICE}", "status 401"),
    ("gateway-a", f"{HTTPS} {key('staff')} {PRICE}", "status 200"),
    ("gateway-a", f"{HTTPS} --json {{}} https://gateway-a:8080/shop/orders", "status 401"),
    ("gateway-a", f"{HTTPS} https://gateway-a:8080/metrics", "status 404"),
    ("gateway-a", f"{CURL} http://gateway-a:8090/healthz", "status 000"),
    ("gateway-a", f"{HTTPS} --cert /secrets/service.pem https://gateway-b:8090/admin/traffic", "status 401"),
    ("gateway-a", f"{HTTPS} {key('look')} https://gateway-b:8090/admin/traffic", "status 200"),
    ("gateway-a", f"{HTTPS} {key('look')} --request POST https://gateway-b:8090/admin/sites/a/drain", "status 403"),
    ("gateway-a", f"{HTTPS} {key('operate')} --json {{}} https://gateway-b:8090/admin/drills", "status 403"),
    ("gateway-a", f"{HTTPS} https://gateway-a:18100/", "status 401"),
    ("gateway-a", f"{HTTPS} https://silo-a-1:8081/dashboard/", "status 401"),
    ("gateway-a", GREETED.format(""), "greeted 0"),
    ("gateway-a", GREETED.format("-cert /secrets/service.pem"), "greeted 0"),
    ("silo-a-1", GREETED.format("-cert /secrets/service.pem"), "greeted 1"),
    ("gateway-a", ETCD, "status 000"),
    ("gateway-a", f"{ETCD} --cert /secrets/service.pem", "status 000"),
    ("silo-a-1", f"{ETCD} --cert /secrets/etcd.pem", "status 200"),
    ("gateway-a", KAFKA.format("-cert /secrets/service.pem"), "exit 1"),
    ("silo-a-1", KAFKA.format("-cert /secrets/hub.pem"), "exit 0"),
    ("gateway-a", f"{PSQL} 'host=sql-a user=orleans dbname=orleans' -c 'SELECT 1'", "no pg_hba.conf entry"),
    ("gateway-a", f"{PSQL} 'host=sql-a user=silo {BY_CERTIFICATE}' -c 'SELECT 1'", "certificate authentication failed"),
    ("gateway-a", f"{PSQL} 'host=sql-a user=gateway {BY_CERTIFICATE}' -c 'SELECT SiloName FROM OrleansMembershipTable'", "a-1"),
    ("gateway-a", f"{PSQL} 'host=sql-a user=gateway {BY_CERTIFICATE}' -c 'DELETE FROM OrleansMembershipTable'", "permission denied"),
    ("gateway-a", f"{PSQL} 'host=sql-b user=gateway {BY_CERTIFICATE} dbname=state' -c 'SELECT 1'", "no pg_hba.conf entry"),
    ("gateway-a", f"{PSQL} 'host=sql-b user=silo {BY_CERTIFICATE} dbname=state' -c 'SELECT 1'", "certificate authentication failed"),
    ("gateway-a", f"{REDIS} PING", "NOAUTH"),
    ("silo-a-1", f"{AS_SILO} PING", "PONG"),
    ("silo-a-1", f"{AS_SILO} CONFIG SET appendfsync always", "NOPERM"),
    ("gateway-a", "echo has $(ls /secrets).", "has admin.key look.key operate.key service.pem services.pem staff.key."),
]


def inside(compose: Compose, service: str, command: str) -> str:
    return compose("exec", "--no-TTY", service, "bash", "-c", f"{command}; true")


def check_doors(compose: Compose) -> None:
    wrong = [f"in {service}, {command}: expected '{expected}', got '{told}'"
             for service, command, expected in DOORS if expected not in (told := inside(compose, service, command))]
    if wrong:
        raise AssertionError("\n".join(wrong))


def certificates_shown(compose: Compose) -> set[str]:
    """Each server that takes up a new certificate while it runs, with the serial number of the one it shows now."""
    servers = [SILO_PORT, "silo-a-2:8081", "gateway-a:8080", "store-a:6379", "etcd-a:2379", "sql-a:5432 -starttls postgres"]
    ask = "echo {0} $(openssl s_client -connect {0} < /dev/null 2> /dev/null | openssl x509 -noout -serial 2> /dev/null)"
    return set(inside(compose, "silo-a-1", "; ".join(map(ask.format, servers))).splitlines())


def read_secrets(compose: Compose) -> set[str]:
    """All keys and passwords, and the line of each private key that tells it from others."""
    keys = inside(compose, "certificates", "cat /authority/*.key /authority/*.password /secrets/*/*/*")
    found = set(re.findall(r"^[0-9a-f]{64}$", keys, re.M) + re.findall(r"BEGIN PRIVATE KEY-+\n(.+)", keys))
    if len(found) < 30:
        raise AssertionError(f"only {len(found)} secrets were found")
    return found


def check_nothing_leaks(compose: Compose, secrets: set[str], printed: str) -> None:
    pages = [f"https://{host}/{page}" for host in ("silo-a-1:8081", "gateway-a:8090") for page in ("readyz", "metrics")]
    places = {
        "logs": compose("logs"),
        "settings": compose("--profile", "*", "config"),
        "process arguments": subprocess.run(["ps", "-eww", "-o", "args"], check=True, stdout=subprocess.PIPE, text=True).stdout,
        "health and metrics": inside(compose, "gateway-a", f"curl --silent --cacert /secrets/services.pem {' '.join(pages)}"),
        "what commands printed": printed,
    }
    if leaks := [place for place, text in places.items() if not text or any(secret in text for secret in secrets)]:
        raise AssertionError(f"a secret, or nothing at all, is in: {', '.join(leaks)}")
