"""Checks a node's table schemas with frictionless.

For each table of the sample catalogues, frictionless must accept the Table Schema, and the CSV
export must be valid against it. Three samples have a bad cell on purpose, which frictionless must
report. Any other error is a failure.
"""

import json
import urllib.parse
import urllib.request
from collections.abc import Iterator
from typing import Any

import frictionless

# The sample files that have a bad cell, and its text.
BAD_CELLS = {
    ("tangevik", "fakturor-2025-03.csv"): "se bilaga",
    ("tangevik", "badplatser.csv"): "i våras",
    ("musselfjord", "badplatser.csv"): "ca 80",
}


def fetch(url: str, **parameters: str | int) -> bytes:
    """Returns the body of a GET request."""
    with urllib.request.urlopen(f"{url}?{urllib.parse.urlencode(parameters)}", timeout=60) as reply:
        body: bytes = reply.read()
    return body


def datasets(base: str) -> Iterator[dict[str, Any]]:
    """Yields the search result of every dataset of a node."""
    position: dict[str, str] = {}
    while True:
        page = json.loads(fetch(f"{base}/api/v1/datasets", limit=100, **position))
        yield from page["datasets"]
        if not page.get("next"):
            return
        position = {"after": page["next"]}


def tables(base: str) -> Iterator[tuple[str, str, int, int]]:
    """Yields the dataset URL, file name, index and row count of every table of a node."""
    for dataset in datasets(base):
        if not dataset.get("columns"):
            continue
        url = f"{base}/api/v1/datasets/{dataset['id']}"
        for file in json.loads(fetch(url)).get("files", []):
            for index, table in enumerate(file["editions"][0].get("tables", [])):
                yield url, file["name"], index, table["rows"]


def site(url: str) -> str:
    """Returns the name in the IRI of a sample dataset, such as havsvik."""
    iri: str = json.loads(fetch(url))["iri"]
    return iri.removeprefix("https://data.").split(".")[0]


def validate(descriptor: dict[str, Any], csv: bytes, rows: int) -> list[str]:
    """Returns the errors in a Table Schema, or else those in the CSV that it describes."""
    report = frictionless.Schema.validate_descriptor(descriptor)
    if report.valid:
        resource = frictionless.Resource(
            csv,
            format="csv",
            encoding="utf-8",
            control=frictionless.formats.CsvControl(delimiter=",", skip_initial_space=False),
            schema=frictionless.Schema.from_descriptor(descriptor),
        )
        report = resource.validate()
        if report.valid and (found := report.task.stats["rows"]) != rows:
            return [f"frictionless read {found} of {rows} rows"]
    return [message for (message,) in report.flatten(["message"])]


def test_every_table_is_valid_against_its_schema(node_url, subtests):
    found = list(tables(node_url))
    assert found
    for url, name, index, rows in found:
        with subtests.test(f"{site(url)}/{name}", table=index):
            descriptor = json.loads(fetch(f"{url}/schema", _file=name, _table=index))
            csv = fetch(f"{url}/rows", _file=name, _table=index, _format="csv")
            errors = validate(descriptor, csv, rows)
            if bad := BAD_CELLS.get((site(url), name)):
                assert len(errors) == 1 and f'"{bad}"' in errors[0]
            else:
                assert errors == []
