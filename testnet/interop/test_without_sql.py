"""A node that is built without the Cargo feature `sql` reports that where SQL would be offered."""

import json
import subprocess
from pathlib import Path

import pytest
from trial import Node, open_trial


@pytest.fixture(scope="module")
def node(pytestconfig):
    named = pytestconfig.getoption("demo_without_sql") or pytest.skip("run .ci/run without-sql")
    program = pytestconfig.invocation_params.dir / named
    with open_trial(program.parent) as trial:
        node = Node(trial, "Provby")
        node.configure("")
        # The node stops when its stdin is closed.
        trial.start("demo", program, "node", "--", *node.command[1:], stdin=subprocess.PIPE)
        trial.wait_for("the node's URL", lambda: f":{node.port}" in Path("demo.log").read_text())
        trial.wait_for("the node", lambda: node.request("/readyz").status == 200)
        yield node


@pytest.mark.parametrize(
    ("path", "body"),
    [("/api/v1/sql?sql=SELECT+1", None), ("/api/v1/sql", '{"sql": "SELECT 1", "tables": {}}')],
    ids=["GET", "POST"],
)
def test_a_query_gets_status_501(node, path, body):
    response = node.request(path, body, Content_Type="application/json")
    assert response.status == 501
    assert json.load(response)["type"] == "/problems/sql-unavailable"


def test_the_sql_page_gives_the_reason(node):
    assert "built without SQL" in node.request("/sql", Accept_Language="en").read().decode()
