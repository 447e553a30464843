"""What a deployment brings along, as plain programs on the node: PostgreSQL, Redis and a hub for each site, and an etcd as arbiter."""
import os
import shutil

from cluster import ADDRESS, Cluster, run

BROKER = f"{os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))}/artifacts/bin/LocalBroker/release/LocalBroker.dll"


def start_stores(cluster: Cluster) -> None:
    """Databases 'a' and 'b' at port 5432, Redis at 6001 and 6002, hubs at 9001 and 9002, etcd at 12379."""
    folder = cluster.folder
    for number, site in enumerate(("a", "b"), 1):
        os.makedirs(f"{folder}/store-{site}")
        cluster.start("redis-server", "--bind", ADDRESS, "--port", f"600{number}", "--dir", f"{folder}/store-{site}", "--requirepass", "store-secret",
                      "--appendonly", "yes", "--appendfsync", "always", "--maxmemory-policy", "noeviction", "--save", "", name=f"store-{site}")
        cluster.start("dotnet", BROKER, "--listener", f"{ADDRESS}:900{number}", "--data", f"{folder}/hub-{site}", "--topics", "replication:8",
                      name=f"hub-{site}")
    start_arbiter(cluster)
    start_sql(cluster)


def start_arbiter(cluster: Cluster) -> None:
    cluster.start("etcd", "--data-dir", f"{cluster.folder}/arbiter", "--listen-client-urls", f"http://{ADDRESS}:12379", "--advertise-client-urls",
                  f"http://{ADDRESS}:12379", "--listen-peer-urls", "http://127.0.0.1:12380", "--unsafe-no-fsync", "--log-level", "warn", name="arbiter")


def start_sql(cluster: Cluster) -> None:
    """PostgreSQL refuses to run as root."""
    data = f"{cluster.folder}/sql"
    password = cluster.write("sql.password", "sql-secret")
    os.makedirs(data)
    os.chmod(cluster.folder, 0o711)
    for path in (data, password):
        shutil.chown(path, "postgres", "postgres")
    user = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"]
    run(*user, "initdb", "--pgdata", data, "--username", "postgres", "--pwfile", password, "--auth", "scram-sha-256")
    with open(f"{data}/pg_hba.conf", "a") as hosts:
        hosts.write("host all all all scram-sha-256\n")
    cluster.start(*user, "postgres", "-D", data, "-c", f"listen_addresses={ADDRESS}", "-c", f"unix_socket_directories={data}",
                  "-c", "max_connections=300", name="sql")
    os.environ["PGPASSWORD"] = "sql-secret"
    cluster.until("PostgreSQL answers", lambda: "accepting" in run("pg_isready", "--host", ADDRESS, check=False))
    for site in ("a", "b"):
        run("createdb", "--host", ADDRESS, "--username", "postgres", site)
