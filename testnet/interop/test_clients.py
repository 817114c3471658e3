"""Tests the API with generated clients, and with programs that read a table from its URL."""

import gzip
import html
import io
import json
import re
import shutil
import subprocess
import sys
from pathlib import Path

import duckdb
import duckdb_extension_httpfs
import pandas as pd
import pyogrio.raw
import pytest
from publisher import ROWS, Publisher, feature
from trial import ROOT, TARGET, require, run

TABLE = "plats,djup\nViken,1\nUdden,2\nNäset,3\nHolmen,4\n"


@pytest.fixture(scope="module")
def node(module_trial):
    return Publisher(module_trial, "clients", "sql.seconds = 120\n")


@pytest.fixture(scope="module")
def places(node):
    """The path of a table with 25,000 points, which is too large to be sent at once."""
    dataset = node.dataset()
    collection = {"type": "FeatureCollection", "features": list(map(feature, ROWS))}
    Path("platser.geojson").write_text(json.dumps(collection))
    require(node.dela("put", "platser.geojson", "--dataset", dataset))
    return f"/api/v1/datasets/{dataset}/rows"


@pytest.fixture(params=["current", "0.4.0", "0.5.0"])
def document(request, node):
    """Writes the document that a client is generated from, and returns it."""
    released = ROOT / "testnet/tests/fixtures" / request.param / "openapi.json"
    text = released.read_text() if released.exists() else json.dumps(node.api("openapi.json"))
    Path("openapi.json").write_text(text)
    yield json.loads(text)
    shutil.rmtree("dela_client", ignore_errors=True)
    for name in [name for name in sys.modules if name.startswith("dela_client")]:
        del sys.modules[name]


def test_a_client_from_openapi_python_client(node, document, monkeypatch):
    # The hooks only format the generated code.
    Path("generator.json").write_text('{"post_hooks": []}')
    generator = Path(sys.executable).with_name("openapi-python-client")
    options = ["--path", "openapi.json", "--meta", "none", "--config", "generator.json"]
    subprocess.run([generator, "generate", *options], check=True)
    monkeypatch.syspath_prepend(Path.cwd())
    from dela_client import AuthenticatedClient, models
    from dela_client.api.datasets import dataset, rows, rows_parquet, search, sql
    from dela_client.api.publishing import edit_dataset, put
    from dela_client.types import File

    generated = {path.stem.rstrip("_") for path in Path("dela_client/api").glob("*/*.py")}
    paths = document["paths"].values()
    described = {operation["operationId"] for path in paths for operation in path.values()}
    assert described - generated == {"go_on"}, "only tus needs a client of its own"

    client = AuthenticatedClient(node.url, token=node.token)
    target = node.dataset()
    body = File(io.BytesIO(TABLE.encode()))
    assert put.sync(target, client=client, name="djup.csv", body=body).is_new
    patch = models.DatasetPatch(frequency="daily")
    assert edit_dataset.sync(target, client=client, body=patch).added[0].property_ == "frequency"
    assert dataset.sync(target, client=client).files[0].name == "djup.csv"
    found = search.sync(client=client, q="Prov", sort=models.Sort.ID)
    assert target in [summary.id for summary in found.datasets]

    filters = models.RowsFilters.from_dict({"djup__greater": "2"})
    query = {"client": client, "filters": filters, "field_sort_desc": "djup", "field_limit": 2}
    first = rows.sync(target, **query)
    second = rows.sync(target, field_after=2, field_edition=first.edition, **query)
    assert [row["plats"] for row in first.rows + second.rows] == ["Holmen", "Näset", "Udden"]

    statement = {"sql": "SELECT sum(djup) FROM t", "tables": {"t": {"dataset": target}}}
    assert sql.sync(client=client, body=models.SqlQuery.from_dict(statement)).rows == [[10]]
    assert pd.read_parquet(rows_parquet.sync(target, client=client).payload)["djup"].sum() == 10


def test_a_client_from_openapi_typescript(node, document):
    Path("node_modules").unlink(missing_ok=True)
    Path("node_modules").symlink_to(TARGET / "interop-typescript/node_modules")
    shutil.copy(Path(__file__).with_name("generated_client.mts"), "client.mts")
    for command in [
        "node_modules/.bin/openapi-typescript openapi.json --output api.d.ts",
        "node_modules/.bin/tsc --strict --module nodenext --target es2022 client.mts",
        f"node client.mjs {node.url} {node.token} {node.dataset()}",
    ]:
        subprocess.run(command.split(), check=True)


@pytest.mark.parametrize("last", [5, 24_000])
def test_gdal_pandas_and_duckdb_read_a_filtered_table_from_its_url(node, places, last):
    csv, geojson = (f"{node.url}{places}.{form}?nr__less={last}" for form in ("csv", "geojson"))
    expected = [row["plats"] for row in ROWS[:last]]
    assert pd.read_csv(csv)["plats"].tolist() == expected
    extensions = Path(duckdb_extension_httpfs.__path__[0]).rglob("httpfs.duckdb_extension")
    duckdb.execute(f"LOAD '{next(extensions)}'")
    assert [name for (name,) in duckdb.sql(f"SELECT plats FROM '{csv}'").fetchall()] == expected
    for url in (f"{csv}#/rows.csv", geojson):
        _, _, geometries, [names] = pyogrio.raw.read(url, columns=["plats"])
        assert names.tolist() == expected
    assert len(geometries) == last


def test_the_download_urls_of_a_page_work_as_given(node):
    dataset = node.dataset()
    Path("bad.csv").write_text("plats,latitud,longitud\nViken,59.3,18.0\nUdden,59.4,17.9\n")
    require(node.dela("put", "bad.csv", "--dataset", dataset))
    page = html.unescape(node.request(f"/dataset/{dataset}/table").read().decode())
    extensions = Path(duckdb_extension_httpfs.__path__[0]).rglob("httpfs.duckdb_extension")
    duckdb.execute(f"LOAD '{next(extensions)}'")

    def url(extension):
        paths = re.findall(rf'href="(/api/v1/[^"]+/rows\.{extension}\?[^"]+)"', page)
        return node.url + next(path for path in paths if "semicolon" not in path)

    names = ["Viken", "Udden"]
    for extension, read in [("csv", pd.read_csv), ("parquet", pd.read_parquet)]:
        assert read(url(extension))["plats"].tolist() == names
        assert duckdb.sql(f"SELECT plats FROM '{url(extension)}'").df()["plats"].tolist() == names
    assert pd.read_excel(url("xlsx"))["plats"].tolist() == names
    for address in (url("geojson"), f"/vsicurl/{url('geojson')}"):
        _, _, geometries, [found] = pyogrio.raw.read(address, columns=["plats"])
        assert found.tolist() == names
        assert len(geometries) == 2


def test_rows_are_compressed_on_request(node, places):
    plain = node.request(f"{places}.csv").read()
    response = node.request(f"{places}.csv", Accept_Encoding="gzip")
    packed = response.read()
    assert response.headers["Vary"] == "accept-encoding"
    assert gzip.decompress(packed) == plain
    assert len(packed) < len(plain) / 2


def test_the_next_page_of_posted_sql_stays_on_its_edition(node):
    dataset = node.dataset()
    Path("djup.csv").write_text(TABLE)
    require(node.dela("put", "djup.csv", "--dataset", dataset))
    statement = {"sql": "SELECT djup FROM t ORDER BY 1", "tables": {"t": {"dataset": dataset}}}
    first = node.api("sql?_limit=2", statement)
    Path("djup.csv").write_text(TABLE + "Grundet,0\n")
    require(node.dela("put", "djup.csv", "--dataset", dataset, "--yes"))
    assert first["rows"] + json.load(node.request(first["next"]))["rows"] == [[1], [2], [3], [4]]
    download = node.request(first["next"] + "&_format=csv")
    assert download.headers["X-Table-Edition"] == first["sources"][0]["version"]


def test_the_api_page_has_every_path_and_examples_that_work(node, places):
    node.api("datasets?sort=id")  # This waits for the search index.
    page = html.unescape(node.request("/api").read().decode())
    assert [path for path in node.api("openapi.json")["paths"] if path not in page] == []
    assert not re.search(r'(src|<link[^>]*stylesheet[^>]*href)="(https?:)?//', page)
    examples = re.findall(r"curl '([^']+)'", page)
    assert len(examples) == 7
    for url in examples:
        assert node.request(url.removeprefix(node.url)).status == 200, url

    Path("bad.csv").write_text(TABLE)
    create, *others = re.findall(r"curl -H [^<]+", page)
    dataset = require(run("sh", "-c", create, TOKEN=node.token)).json()["id"]
    assert len(others) == 4
    for command in others:
        command = command.replace("ID", dataset) + " --fail-with-body"
        require(run("sh", "-c", command, TOKEN=node.token))
