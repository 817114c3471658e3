"""Jobs against Datasette, Django REST framework, json-server, a PostgREST mock and another node."""

import json
import socket
import sqlite3
import sys
from contextlib import closing
from pathlib import Path

import postgrest
import pytest
from publisher import ROWS, Job, Publisher, as_csv
from trial import free_port, require


@pytest.fixture(scope="module")
def node(module_trial):
    with closing(sqlite3.connect("prov.db")) as database, database:
        database.execute("CREATE TABLE bad (nr INTEGER PRIMARY KEY, plats, kod, djup REAL)")
        database.executemany("INSERT INTO bad VALUES (:nr, :plats, :kod, :djup)", ROWS)
    return Publisher(module_trial, "json-apis")


def start(trial, name, *arguments, program=sys.executable):
    """Starts a server, whose last argument is its port, and returns its URL."""
    port = free_port()
    trial.start(name, program, *arguments, str(port))
    trial.wait_for(name, lambda: socket.socket().connect_ex(("127.0.0.1", port)) == 0)
    return f"http://127.0.0.1:{port}"


@pytest.fixture(scope="module")
def datasette(node):
    limit = ["--setting", "sql_time_limit_ms", "60000"]
    return start(node.trial, "datasette", "-m", "datasette", "prov.db", *limit, "--port")


@pytest.fixture(scope="module")
def rest_framework(node):
    server = Path(__file__).with_name("rest_framework_server.py")
    return start(node.trial, "rest-framework", server, "prov.db")


@pytest.fixture(scope="module")
def json_server(node):
    Path("prov.json").write_text(json.dumps({"bad": ROWS}))
    server = Path(__file__).with_name("json_server.cjs")
    return start(node.trial, "json-server", server, "prov.json", program="node")


@pytest.mark.parametrize("shape", ["arrays", "array"])
def test_a_table_from_datasette(node, datasette, shape):
    Job(node, f"{datasette}/prov/bad.json?_size=1000&_shape={shape}&_nosuggest=1").check_whole()


def test_a_query_that_datasette_truncates_is_not_published(node, datasette):
    node.refuses(f"{datasette}/prov.json?sql=select+*+from+bad", "more rows")


@pytest.mark.parametrize("paging", ["numbers", "offsets", "cursors"])
def test_a_table_from_django_rest_framework(node, rest_framework, paging):
    Job(node, f"{rest_framework}/{paging}/").check_whole()


@pytest.mark.parametrize(
    "path", ["bare-numbers/?page=1", "bare-offsets/?offset=0", "bare-offsets/?limit=5000"]
)
def test_a_table_from_django_rest_framework_without_a_total_or_links(node, rest_framework, path):
    Job(node, f"{rest_framework}/{path}").check_whole()


@pytest.mark.parametrize("query", ["_page=1&_limit=1000", "_start=0&_end=1000"])
def test_a_table_from_json_server_without_a_total_or_links(node, json_server, query):
    Job(node, f"{json_server}/bad?{query}").check_whole()


@pytest.mark.parametrize("query", ["", "?order=nr", "?limit=1000&offset=0"])
def test_a_table_from_postgrest_with_a_cap(node, query):
    Job(node, f"{postgrest.serve()}/bad{query}").check_whole()


def test_a_table_from_another_node(node):
    other = Publisher(node.trial, "other")
    dataset = other.dataset()
    Path("bad.csv").write_text(as_csv(ROWS))
    require(other.dela("put", "bad.csv", "--dataset", dataset))
    Job(node, f"{other.url}/api/v1/datasets/{dataset}/rows?_limit=1000").check_whole()
