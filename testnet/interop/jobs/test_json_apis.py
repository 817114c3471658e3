"""Jobs against Datasette, Django REST framework and another node."""

import socket
import sqlite3
import sys
from contextlib import closing
from pathlib import Path

import pytest
from publisher import ROWS, Job, Publisher, as_csv
from trial import free_port, require


@pytest.fixture(scope="module")
def node(module_trial):
    with closing(sqlite3.connect("prov.db")) as database, database:
        database.execute("CREATE TABLE bad (nr INTEGER PRIMARY KEY, plats, kod, djup REAL)")
        database.executemany("INSERT INTO bad VALUES (:nr, :plats, :kod, :djup)", ROWS)
    return Publisher(module_trial, "json-apis")


def start(trial, name, *arguments):
    """Starts a Python server, whose last argument is its port, and returns its URL."""
    port = free_port()
    trial.start(name, sys.executable, *arguments, str(port))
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


@pytest.mark.parametrize("shape", ["arrays", "array"])
def test_a_table_from_datasette(node, datasette, shape):
    Job(node, f"{datasette}/prov/bad.json?_size=1000&_shape={shape}&_nosuggest=1").check_whole()


def test_a_query_that_datasette_truncates_is_not_published(node, datasette):
    node.refuses(f"{datasette}/prov.json?sql=select+*+from+bad", "more rows")


@pytest.mark.parametrize("paging", ["numbers", "offsets", "cursors"])
def test_a_table_from_django_rest_framework(node, rest_framework, paging):
    Job(node, f"{rest_framework}/{paging}/").check_whole()


def test_a_table_from_another_node(node):
    other = Publisher(node.trial, "other")
    dataset = other.dataset()
    Path("bad.csv").write_text(as_csv(ROWS))
    require(other.dela("put", "bad.csv", "--dataset", dataset))
    Job(node, f"{other.url}/api/v1/datasets/{dataset}/rows?_limit=1000").check_whole()
