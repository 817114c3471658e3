"""Checks a node's table schemas with frictionless, for scripts/interop.

    interop_schemas.py ADDRESS

For each table of the node at ADDRESS, frictionless must accept the Table Schema, and the CSV
export must be valid against it. Three samples have a bad cell on purpose, which frictionless must
report. Any other error is a failure.

Exits with 0 if all tables pass, and with 1 and the reasons otherwise.
"""

import importlib
import json
import sys
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Iterator
from typing import Any

# Imported by name because the linters' environment does not have the package.
frictionless = importlib.import_module("frictionless")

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


def main(arguments: list[str]) -> int:
    """Checks every table of one node."""
    if len(arguments) != 1:
        print(__doc__, file=sys.stderr)
        return 2
    checked = 0
    failures: list[str] = []
    try:
        for url, name, index, rows in tables(arguments[0].rstrip("/")):
            descriptor = json.loads(fetch(f"{url}/schema", _file=name, _table=index))
            csv = fetch(f"{url}/rows", _file=name, _table=index, _format="csv")
            errors = validate(descriptor, csv, rows)
            if bad := BAD_CELLS.get((site(url), name)):
                others = [error for error in errors if f'"{bad}"' not in error]
                is_found = len(others) == len(errors) - 1
                errors = others if is_found else [f"the cell {bad!r} was not reported once"]
            failures.extend(f"{name}, table {index}: {error}" for error in errors[:5])
            checked += 1
    except urllib.error.HTTPError as error:
        failures.append(f"{error.url}: {error}")
    if not checked:
        failures.append("no table was checked")
    for failure in failures:
        print(f"interop: FAILED: {failure}", file=sys.stderr)
    if not failures:
        print(f"interop: frictionless validates {checked} tables against their schemas")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
