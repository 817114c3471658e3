"""Tests the native API against its own description, with schemathesis."""

import json
import subprocess
import sys
from pathlib import Path
from urllib.request import urlopen

import pytest
from publisher import Publisher
from trial import require

# OpenAPI 3.1 cannot describe an event stream, and schemathesis cannot generate a part of an upload.
OPTIONS = """
    --checks not_a_server_error,status_code_conformance,content_type_conformance
    --checks response_schema_conformance,response_headers_conformance,unsupported_method
    --exclude-path /api/v1/events --exclude-operation-id go_on
    --phases examples,coverage,fuzzing --max-examples 10 --seed 1 --no-color
"""


def run_schemathesis(api, token, *selection):
    command = [Path(sys.executable).with_name("schemathesis"), "run", f"{api}/openapi.json"]
    command += [*OPTIONS.split(), *selection, "--header", f"Authorization: Bearer {token}"]
    subprocess.run(command, check=True)


@pytest.mark.changes_federation
def test_responses_match_the_openapi_document(federation):
    api = f"{federation[0]}/api/v1"
    with urlopen(f"{api}/token-file") as response:
        token = Path(json.load(response)["path"]).read_text().strip()
    run_schemathesis(api, token)


def test_responses_about_a_real_table_match_the_document(trial):
    """Random ids seldom find a dataset, so this run reads and edits one that exists."""
    node = Publisher(trial, "described", "")
    dataset = node.dataset()
    table = "plats,lat,lon,djup\nViken,59.1,18.1,2.5\nUdden,59.2,18.2,\n"
    for edition in (table, table + "Totalt,,,2.5\n"):
        Path("f.csv").write_text(edition)
        require(node.dela("put", "f.csv", "--dataset", dataset, "--yes"))
    fixed = {"path.id": dataset, "query._file": "f.csv", "query.name": "f.csv"}
    fixed |= {"query._edition": "", "query._version": ""}
    lines = [f'"{name}" = "{value}"' for name, value in fixed.items()]
    Path("schemathesis.toml").write_text("\n".join(["[parameters]", *lines]))
    paths = r"^/(api/v1/datasets|rowstore/dataset)/\{id\}"
    selection = ["--include-path-regex", paths, "--exclude-method", "DELETE"]
    run_schemathesis(f"{node.url}/api/v1", node.token, *selection)
