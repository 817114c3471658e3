"""Jobs against PostgreSQL with PostGIS, and against MapServer."""

import json
from pathlib import Path

import pytest
from mocks import Reply, serve
from postgres import Postgres
from publisher import LOOPBACK, SECRET, Job, Publisher
from trial import run

# The layer is in SWEREF 99 18 00, which GML writes with the northing first.
MAP = """MAP NAME "prov" EXTENT 0 6400000 300000 6700000 PROJECTION "init=epsg:3011" END
WEB METADATA "ows_enable_request" "*" "wfs_onlineresource" "{url}/wfs?" "wfs_srs" "EPSG:3011"
  "wfs_maxfeatures" "1000" END END
LAYER NAME "bad" TYPE POINT STATUS ON CONNECTIONTYPE POSTGIS CONNECTION "{database}"
  DATA "geom FROM bad USING UNIQUE nr USING SRID=3011" PROJECTION "init=epsg:3011" END
  METADATA "gml_include_items" "all" "gml_featureid" "nr" END END END"""


@pytest.fixture(scope="module")
def server(module_trial):
    return Postgres(module_trial, "postgres")


@pytest.fixture
def node(trial, server):
    node = Publisher(trial, "database", LOOPBACK + server.settings)
    yield node
    node.check_secrecy()


@pytest.mark.parametrize("file", ["a.geojson", "a.csv"])
def test_every_row_and_point_is_published(node, file):
    job = Job(node, "database:gis", "--query", "SELECT * FROM bad; -- alla", file=file)
    job.check_whole(has_points=True)


def test_the_types_of_the_database_decide(node):
    query = "SELECT nr::text AS kod, nr / 1000.0::float8 AS andel, nr > 1 AS ja FROM bad WHERE nr = 1234"
    row = json.load(Job(node, "database:gis", "--query", query).download("jsonl"))
    assert row == {"kod": "1234", "andel": 1.234, "ja": "true"}


@pytest.mark.parametrize("kind", ["date", "timestamp", "timestamptz"])
def test_an_infinite_date_is_an_empty_cell(node, kind):
    values = "(1, '2025-03-01'), (2, 'infinity'), (3, '-infinity')"
    query = f"SELECT nr, slut::{kind} FROM (VALUES {values}) AS avtal (nr, slut)"
    lines = Job(node, "database:gis", "--query", query).download("jsonl")
    first, *others = [json.loads(line)["slut"] for line in lines]
    assert first.startswith("2025-03-01")
    assert others == [None, None]


@pytest.mark.parametrize(
    ("query", "pattern"),
    [
        ("SELECT 1; DELETE FROM bad", "42601"),
        ("WITH gone AS (DELETE FROM bad RETURNING nr) SELECT * FROM gone", "0A000"),
        ("SELECT nr FROM bad FOR UPDATE", "read-only"),
        ("SELECT pg_read_file('PG_VERSION')", "permission denied"),
        ("SELECT 1 / (20000 - nr) FROM bad", "division by zero"),
    ],
)
def test_a_query_that_writes_or_fails_is_refused(node, query, pattern):
    node.refuses("database:gis", pattern, "--query", query)


def test_a_superuser_is_refused(node, server):
    node.refuses(server.url, "superuser", "--query", "SELECT 1")


def test_a_password_in_the_url_is_refused(node, server):
    node.refuses(server.url.replace("@", f":{SECRET}@"), "password", "--query", "SELECT 1")


def test_an_unlisted_server_is_refused(trial, server):
    Publisher(trial, "unlisted", "").refuses(server.url, "link_networks", "--query", "SELECT 1")


def test_a_table_that_has_lost_most_rows_is_held(node, server):
    server.sql("CREATE TABLE shrinking AS TABLE bad", "GRANT SELECT ON shrinking TO dela")
    job = Job(node, "database:gis", "--query", "SELECT * FROM shrinking")
    server.sql("DELETE FROM shrinking WHERE nr > 10")
    job.check_failure("held")


def test_a_layer_of_mapserver_is_published(node, server):
    def gateway(_: str, query: str) -> Reply:
        output = run("mapserv", "-nh", f"QUERY_STRING={query}", MAPSERVER_CONFIG_FILE="./ms.conf")
        return 200, output.stdout.encode()

    url = serve(gateway)
    Path("bad.map").write_text(MAP.format(url=url, database=server.url))
    Path("ms.conf").write_text(f'CONFIG ENV MS_MAPFILE "{Path.cwd()}/bad.map" END END')
    layer = f"{url}/wfs?SERVICE=WFS&VERSION=1.1.0&REQUEST=GetFeature&TYPENAME=bad"
    Job(node, layer, file="a.geojson").check_whole(has_points=True)
    boxed = layer.replace("1.1.0", "1.0.0") + "&BBOX=-900000,6000000,900000,8000000"
    Job(node, boxed).check_whole(has_points=True)
    node.refuses(layer + "x", "returned an error")
