"""Checks a node's MCP endpoint with the official Python client.

In each protocol revision, the client finds the sample ledger, reads its schema, and gets the sum for
each supplier. The sums must equal those that are computed from the file in testnet/samples.
"""

import asyncio
import csv
import json
import urllib.request
from collections import defaultdict
from decimal import Decimal
from typing import Any

import mcp
import pytest
from trial import ROOT

LEDGER = ROOT / "testnet/samples/files/leverantorsfakturor-2025.csv"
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


@pytest.fixture(params=REVISIONS)
def mode(request):
    return request.param


@pytest.fixture
def with_client(node_url, mode):
    """Runs an asynchronous function with a connected client, and returns its result."""

    async def connect(function):
        async with mcp.Client(f"{node_url}/mcp", mode=mode, read_timeout_seconds=60) as client:
            assert client.protocol_version == REVISIONS[mode]
            return await function(client)

    return lambda function: asyncio.run(connect(function))


@pytest.fixture
def dataset(with_client):
    found = with_client(
        lambda client: call(client, "search_datasets", query="supplier invoices", has_table=True)
    )
    return found["untrusted_data"]["datasets"][0]["id"]


def test_there_are_nine_read_only_tools(with_client):
    tools = with_client(lambda client: client.list_tools()).tools
    assert [tool.annotations.read_only_hint for tool in tools] == [True] * 9


def test_the_overview_has_three_agencies(with_client):
    overview = with_client(lambda client: call(client, "get_overview"))
    assert overview["untrusted_data"]["agency_count"] == 3


def test_nonsense_has_no_hits(with_client):
    found = with_client(lambda client: call(client, "search_datasets", query="xqzvw plorbt"))
    assert found["total"] == 0


def test_the_amount_is_a_number(with_client, dataset):
    described = with_client(lambda client: call(client, "get_dataset", dataset=dataset))
    columns = described["untrusted_data"]["table"]["columns"]
    assert [column["type"] for column in columns if column["name"] == AMOUNT] == ["number"]


def test_the_sums_are_correct_and_cite_their_source(with_client, dataset):
    sums, source = with_client(lambda client: supplier_sums(client, dataset))
    assert sums == sorted(expected_sums().items(), key=lambda pair: pair[1], reverse=True)
    assert cited_sums(source["api_url"]) == sums[:10]
    assert source["publisher"] == "Havsviks kommun"
    assert source["licence"] == "CC0-1.0"


def test_an_unknown_argument_is_a_tool_error(with_client, dataset):
    arguments = {"dataset": dataset, "sql": "select 1"}
    assert with_client(lambda client: client.call_tool("query_rows", arguments)).is_error
