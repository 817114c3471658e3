"""Tests the native API against its own description, with schemathesis."""

import json
import subprocess
import sys
from pathlib import Path
from urllib.request import urlopen

import pytest

# OpenAPI 3.1 cannot describe an event stream, and schemathesis cannot generate a part of an upload.
OPTIONS = """
    --checks not_a_server_error,status_code_conformance,content_type_conformance
    --checks response_schema_conformance,response_headers_conformance,unsupported_method
    --exclude-path /api/v1/events --exclude-operation-id go_on
    --phases examples,coverage,fuzzing --max-examples 10 --seed 1 --no-color
"""


@pytest.mark.changes_federation
def test_responses_match_the_openapi_document(federation):
    api = f"{federation[0]}/api/v1"
    with urlopen(f"{api}/token-file") as response:
        token = Path(json.load(response)["path"]).read_text().strip()
    command = [Path(sys.executable).with_name("schemathesis"), "run", f"{api}/openapi.json"]
    command += [*OPTIONS.split(), "--header", f"Authorization: Bearer {token}"]
    subprocess.run(command, check=True)
