"""Jobs against PostgreSQL with PostGIS, pygeoapi and MapServer, and measurements at scale."""

import json
import os
import re
import shutil
import socket
import statistics
import sys
import time
from pathlib import Path

from trial import Trial, free_port, require, run
from try_jobs_mocks import Reply, serve
from try_jobs_node import LOOPBACK, ROWS, SECRET, Job, Publisher, as_csv, feature, position

# The layer is in SWEREF 99 18 00, which GML writes with the northing first.
MAP = """MAP NAME "prov" EXTENT 0 6400000 300000 6700000 PROJECTION "init=epsg:3011" END
WEB METADATA "ows_enable_request" "*" "wfs_onlineresource" "{url}/wfs?" "wfs_srs" "EPSG:3011"
  "wfs_maxfeatures" "1000" END END
LAYER NAME "bad" TYPE POINT STATUS ON CONNECTIONTYPE POSTGIS CONNECTION "{database}"
  DATA "geom FROM bad USING UNIQUE nr USING SRID=3011" PROJECTION "init=epsg:3011" END
  METADATA "gml_include_items" "all" "gml_featureid" "nr" END END END"""


class Postgres:
    """A server with the table `bad`, the superuser `postgres`, and `dela`, who needs a password."""

    def __init__(self, trial: Trial, name: str) -> None:
        postgis = max(Path("/usr/share/postgresql").glob("*/extension/postgis.control"))
        self.programs = Path("/usr/lib/postgresql", postgis.parts[4], "bin")
        folder, port, user = Path(name).resolve(), str(free_port()), []
        folder.mkdir()
        if os.geteuid() == 0:
            user = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"]
            shutil.chown(folder, "postgres")
            folder.parent.chmod(0o711)
        require(
            run(*user, self.programs / "initdb", "-NEUTF8", "--no-locale", "-Upostgres", folder)
        )
        (folder / "pg_hba.conf").write_text(
            "host all dela all scram-sha-256\nhost all all all trust"
        )
        options = ["-F", "-h127.0.0.1", "-p", port, "-k", ""]
        trial.start(name, *user, self.programs / "postgres", "-D", folder, *options)
        self.url = f"postgres://postgres@127.0.0.1:{port}/postgres"
        trial.wait_for(name, lambda: run(self.programs / "pg_isready", "-d", self.url).code == 0)
        rows = [row | {"geom": "SRID=4326;POINT({} {})".format(*position(row))} for row in ROWS]
        Path("copy.csv").write_text(as_csv(rows))
        self.sql(
            "CREATE EXTENSION postgis",
            "CREATE TABLE bad (nr int PRIMARY KEY, plats text, kod text, djup numeric, geom geometry)",
            r"\copy bad FROM copy.csv CSV HEADER",
            "ALTER TABLE bad ALTER geom TYPE geometry USING ST_Transform(geom, 3011)",
            f"CREATE USER dela PASSWORD '{SECRET}'; GRANT ALL ON bad TO dela",
        )
        url = self.url.replace("postgres@", "dela@")
        self.settings = f'[jobs.databases.gis]\nurl = "{url}"\npassword_file = "../secret"\n'

    def sql(self, *commands: str) -> None:
        options = ["-XvON_ERROR_STOP=1", *(f"-c{it}" for it in commands)]
        require(run(self.programs / "psql", self.url, *options, PGCLIENTENCODING="UTF8"))


def database(trial: Trial) -> None:
    server = Postgres(trial, "postgres")
    node = Publisher(trial, "database", LOOPBACK + server.settings)
    for file in ["a.geojson", "a.csv"]:
        job = Job(node, "database:gis", "--query", "SELECT * FROM bad; -- alla", file=file)
        job.check_whole(f"PostGIS as {file}", has_points=True)
    mapserver(node, server)
    query = "SELECT nr::text AS kod, nr / 1000.0::float8 AS andel, nr > 1 AS ja FROM bad WHERE nr = 1234"
    row = json.load(Job(node, "database:gis", "--query", query).download("jsonl"))
    trial.check(
        "the database's types decide", row == {"kod": "1234", "andel": 1.234, "ja": "true"}, row
    )
    for query, pattern in [
        ("SELECT 1; DELETE FROM bad", "42601"),
        ("WITH gone AS (DELETE FROM bad RETURNING nr) SELECT * FROM gone", "0A000"),
        ("SELECT nr FROM bad FOR UPDATE", "read-only"),
        ("SELECT pg_read_file('PG_VERSION')", "permission denied"),
        ("SELECT 1 / (20000 - nr) FROM bad", "division by zero"),
    ]:
        node.refuses("database:gis", pattern, "--query", query)
    node.refuses(server.url, "superuser", "--query", "SELECT 1")
    node.refuses(server.url.replace("@", f":{SECRET}@"), "password", "--query", "SELECT 1")
    Publisher(trial, "unlisted", "").refuses(server.url, "link_networks", "--query", "SELECT 1")
    server.sql("DELETE FROM bad WHERE nr > 10")
    job.check_failure("a table that has lost most rows", "held")
    node.check_secrecy()


def mapserver(node: Publisher, server: Postgres) -> None:
    def gateway(_: str, query: str) -> Reply:
        output = run("mapserv", "-nh", f"QUERY_STRING={query}", MAPSERVER_CONFIG_FILE="./ms.conf")
        return 200, output.stdout.encode()

    url = serve(gateway)
    Path("bad.map").write_text(MAP.format(url=url, database=server.url))
    Path("ms.conf").write_text(f'CONFIG ENV MS_MAPFILE "{Path.cwd()}/bad.map" END END')
    layer = f"{url}/wfs?SERVICE=WFS&VERSION=1.1.0&REQUEST=GetFeature&TYPENAME=bad"
    Job(node, layer, file="a.geojson").check_whole("MapServer", has_points=True)
    node.refuses(layer + "x", "returned an error")


def pygeoapi(trial: Trial) -> None:
    port = free_port()
    url = f"http://127.0.0.1:{port}"
    collection = {"type": "FeatureCollection", "features": list(map(feature, ROWS))}
    Path("bad.geojson").write_text(json.dumps(collection))
    provider = {"type": "feature", "name": "GeoJSON", "data": "bad.geojson", "id_field": "id"}
    limits = {"default_items": 10, "max_items": 1000}
    config = {
        "server": {"url": url, "language": "en-US", "encoding": "utf-8", "limits": limits},
        "logging": {"level": "ERROR"},
        "resources": {
            "bad": {"type": "collection", "title": "Bad", "extents": {}, "providers": [provider]}
        },
    }
    Path("geo.yml").write_text(json.dumps(config))
    Path("openapi.yml").write_text("openapi: 3.0.2")
    start = f"from pygeoapi.flask_app import APP; APP.run('127.0.0.1', {port})"
    trial.start(
        "pygeoapi",
        sys.executable,
        "-c",
        start,
        PYGEOAPI_CONFIG="geo.yml",
        PYGEOAPI_OPENAPI="openapi.yml",
    )
    node = Publisher(trial, "features")
    trial.wait_for("pygeoapi", lambda: socket.socket().connect_ex(("127.0.0.1", port)) == 0)
    Job(node, f"{url}/collections/bad/items?f=csv").check_whole("pygeoapi", has_points=True)


def scale(trial: Trial) -> None:
    """Prints the memory of a large job, and the time of a page beside many. Needs a release build."""
    server = Postgres(trial, "large")
    node, plain = Publisher(trial, "job", server.settings), Publisher(trial, "upload")
    query = "SELECT n, plats, kod, djup, date '2025-01-01' + n AS dag FROM bad, generate_series(1, 200) n"
    job = Job(node, "database:gis", "--query", query)
    trial.check("five million rows", node.api(f"jobs/{job.id}")["last_run"]["rows"] == 5_000_000)
    require(node.dela("get", job.dataset, "--output", "large.csv"))
    require(plain.dela("put", "large.csv", "--dataset", plain.dataset()))
    for name in ["job", "upload"]:
        status = Path(f"/proc/{trial.processes[name].pid}/status").read_text()
        print(f"peak memory of the node, {name}:", *re.findall(r"VmHWM:\s*(.*)", status))

    def time_pages(what: str) -> None:
        times = []
        for _ in range(500):
            start = time.perf_counter()
            node.request("/search?q=prov", Authorization=f"Bearer {node.token}").read()
            times.append(1000 * (time.perf_counter() - start))
        print(f"median search page, {what}: {statistics.median(times):.2f} ms")

    new = {"file": "a.csv", "from": "database:gis", "query": "SELECT * FROM bad LIMIT 2000"}
    jobs = [node.api("jobs", new | {"dataset": it}) for it in [node.dataset() for _ in range(500)]]
    time_pages("500 jobs due at once")
    trial.eventually(
        "all have run", lambda: {it["state"] for it in node.api("jobs")["jobs"]} == {"published"}
    )
    time_pages("500 jobs scheduled")
    for added in jobs:
        require(node.dela("job", "remove", added["id"]))
    time_pages("the same datasets without jobs")
