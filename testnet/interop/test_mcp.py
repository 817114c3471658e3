"""Checks a node's MCP endpoint with the official Python client, for scripts/interop.

    interop_mcp.py ADDRESS

The node at ADDRESS must have the sample catalogues. In each protocol revision, the client finds
the sample ledger, reads its schema, and gets the sum for each supplier. The sums must equal those
that this script computes from the file in testnet/samples.

Exits with 0 if all checks pass, and with 1 and the reasons otherwise.
"""

import asyncio
import csv
import importlib
import json
import sys
import urllib.request
from collections import defaultdict
from decimal import Decimal
from pathlib import Path
from typing import Any

# Imported by name because the linters' environment does not have the package.
mcp = importlib.import_module("mcp")

LEDGER = Path(__file__).resolve().parents[1] / "testnet/samples/files/leverantorsfakturor-2025.csv"
SUPPLIER = "Leverantör"
AMOUNT = "Belopp (kr)"

# The client's modes, and the revision that each must negotiate.
REVISIONS = {"auto": "2026-07-28", "legacy": "2025-11-25"}


def expected_sums() -> dict[str, Decimal]:
    """Returns the sum for each supplier, computed from the sample file."""
    sums: dict[str, Decimal] = defaultdict(Decimal)
    with LEDGER.open(encoding="utf-8-sig", newline="") as file:
        for row in csv.DictReader(file, delimiter=";"):
            sums[row[SUPPLIER]] += Decimal("".join(row[AMOUNT].split()).replace(",", "."))
    return sums


async def call(client: Any, tool: str, **arguments: Any) -> Any:
    """Returns the result of a tool, parsed from the text that a model would read."""
    result = await client.call_tool(tool, arguments)
    if result.is_error:
        raise RuntimeError(f"{tool} failed: {result.content[0].text}")
    return json.loads(result.content[0].text)


async def supplier_sums(client: Any, dataset: str) -> tuple[list[tuple[str, Decimal]], Any]:
    """Returns the sums from all pages, largest first, and the source of the first page."""
    query = {
        "dataset": dataset,
        "group_by": [{"column": SUPPLIER}],
        "aggregates": [{"function": "sum", "column": AMOUNT}],
        "sort": {"column": f"{AMOUNT}__sum", "direction": "desc"},
        "limit": 10,
    }
    pages = [await call(client, "query_rows", **query)]
    while pages[-1]["truncated"]:
        pages.append(await call(client, "query_rows", **query, **pages[-1]["next"]))
    rows = [row for page in pages for row in page["untrusted_data"]["rows"]]
    return [(name, Decimal(total)) for name, total in rows], pages[0]["untrusted_data"]["source"]


def cited_sums(url: str) -> list[tuple[str, Decimal]]:
    """Returns the sums at the API URL that a result cites."""
    with urllib.request.urlopen(url, timeout=60) as reply:
        rows = json.load(reply, parse_float=Decimal)["rows"]
    return [(row[SUPPLIER], Decimal(row[f"{AMOUNT}__sum"])) for row in rows]


async def check(url: str, mode: str) -> list[str]:
    """Returns the checks that fail in one of the client's modes."""
    async with mcp.Client(url, mode=mode, read_timeout_seconds=60) as client:
        revision = client.protocol_version
        tools = (await client.list_tools()).tools
        overview = await call(client, "get_overview")
        nonsense = await call(client, "search_datasets", query="xqzvw plorbt")
        found = await call(client, "search_datasets", query="supplier invoices", has_table=True)
        dataset = found["untrusted_data"]["datasets"][0]["id"]
        described = await call(client, "get_dataset", dataset=dataset)
        sums, source = await supplier_sums(client, dataset)
        refused = await client.call_tool("query_rows", {"dataset": dataset, "sql": "select 1"})
    columns = described["untrusted_data"]["table"]["columns"]
    types = {column["name"]: column["type"] for column in columns}
    expected = sorted(expected_sums().items(), key=lambda pair: pair[1], reverse=True)
    checks = {
        f"the revision is {REVISIONS[mode]}": revision == REVISIONS[mode],
        "there are eight read-only tools": [t.annotations.read_only_hint for t in tools]
        == [True] * 8,
        "the overview has three agencies": overview["untrusted_data"]["agency_count"] == 3,
        "nonsense has no hits": nonsense["total"] == 0,
        "the amount is a number": types.get(AMOUNT) == "number",
        "the sums equal those of the file": sums == expected,
        "the cited URL gives the same sums": cited_sums(source["api_url"]) == expected[:10],
        "the publisher is named": source["publisher"] == "Havsviks kommun",
        "the licence is named": source["licence"] == "CC0-1.0",
        "an unknown argument is a tool error": refused.is_error,
    }
    return [f"{mode}: expected that {name}" for name, passed in checks.items() if not passed]


def main(arguments: list[str]) -> int:
    """Checks one node in every revision."""
    if len(arguments) != 1:
        print(__doc__, file=sys.stderr)
        return 2
    url = f"{arguments[0].rstrip('/')}/mcp"
    failures = [failure for mode in REVISIONS for failure in asyncio.run(check(url, mode))]
    for failure in failures:
        print(f"interop_mcp: {failure}", file=sys.stderr)
    if not failures:
        print(f"interop_mcp: correct sums in {', '.join(REVISIONS.values())}", file=sys.stderr)
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
