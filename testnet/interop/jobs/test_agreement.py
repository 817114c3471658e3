"""Random requests get the same rows and warnings from every interface."""

import csv
import html
import io
import json
import os
import re
from pathlib import Path
from random import Random
from urllib.parse import urlencode

import pyarrow.parquet
import pytest
from publisher import Publisher, as_csv
from trial import require

FIRST_SEED = int(os.environ.get("DELA_SEED", "0"))
SEEDS = range(FIRST_SEED, FIRST_SEED + int(os.environ.get("DELA_SEEDS", "5")))
PLACES = ["Åby", "Aby 10", "Aby 9", "Östra d'Or", "äng", "50% Vik"]
DATES = [
    "{year}-{month:02}-{day:02}",
    "{year}M{month:02}",
    "{year}-{month:02}-01T00:30:00+01:00",
    "{year}-W{month:02}",
    "{day}/{month}/{year}",
]
ORDERED = ["eq", "ne", "gt", "gte", "lt", "lte"]
FILTERS = [
    ("datum", ORDERED, ["2024", "2025", "2025-03", "2024-Q4", "2025-01-01"]),
    ("belopp", ORDERED, ["0", "250.5", "-20"]),
    ("nr", ORDERED, ["9", "100"]),
    ("ort", ["eq", "ne"], PLACES),
    ("ort", ["contains", "not_contains", "starts_with"], ["aby", "Å", "%", "'"]),
    ("belopp", ["is_null", "is_not_null"], [""]),
]
GROUPS = [("ort", ""), ("kod", ""), ("datum", "year"), ("datum", "quarter"), ("datum", "month")]
AGGREGATES = [("", "count"), ("nr", "max"), *(("belopp", name) for name in ["sum", "avg", "min"])]


@pytest.fixture(scope="module")
def node(module_trial):
    return Publisher(module_trial, "agreement", "[sql]\nseconds = 30\n")


def random_table(random, date):
    def cell(text, *odd):
        return random.choice(odd) if random.random() < 0.03 else text

    def row(number):
        year, month = random.choice([2024, 2025]), random.randint(1, 12)
        return {
            "nr": number * 3,
            "datum": cell(date.format(year=year, month=month, day=random.randint(1, 28)), ""),
            "ort": cell(random.choice(PLACES), ""),
            "kod": f"0{random.randint(114, 117)}",
            "belopp": cell(f"{random.uniform(-100, 900):.2f}", "", "..", "okänt"),
        }

    return [row(number) for number in range(1, 81)]


def random_request(random):
    """Returns the arguments of the MCP tool, and the same request as URL parameters."""
    picked = random.sample(FILTERS, random.randint(0, 2))
    filters = [(name, random.choice(ops), random.choice(values)) for name, ops, values in picked]
    aggregates = random.sample(AGGREGATES, random.choice([0, 1, 1, 1, 2]))
    groups = random.sample(GROUPS, random.choice([0, 1, 1]) if aggregates else 0)
    arguments = {
        "filters": [{"column": name, "op": op, "value": value} for name, op, value in filters],
        "group_by": [{"column": name, "period": period or None} for name, period in groups],
        "aggregates": [{"column": name, "function": function} for name, function in aggregates],
    }
    words = {"eq": "exact", "ne": "differs"}
    pairs = [(f"{name}__{words.get(op, op.replace('_', ''))}", text) for name, op, text in filters]
    pairs += [(f"{name}__groupby", period) for name, period in groups]
    pairs += [(f"{name}__{function}", "") for name, function in aggregates]
    if not aggregates:
        arguments["columns"] = ["nr", "ort", "kod"]
        pairs.append(("_columns", "nr,ort,kod"))
    return {name: value for name, value in arguments.items() if value}, urlencode(pairs)


class Number(float):
    """An average has eight decimals in the rows, and is a floating-point number in SQL."""

    __hash__ = None

    def __eq__(self, other):
        return isinstance(other, float) and abs(self - other) < 1e-7


def comparable(rows):
    def cell(value):
        text = "" if value is None else str(value)
        return Number(text) if re.fullmatch(r"-?(0|[1-9]\d*)(\.\d+)?", text) else text

    return [list(map(cell, row.values() if isinstance(row, dict) else row)) for row in rows]


def outcome(result):
    assert "rows" in result, result
    codes = {warning["code"] for warning in result.get("warnings", [])}
    return comparable(result["rows"]), codes


def through_mcp(node, arguments):
    parameters = {"name": "query_rows", "arguments": arguments}
    call = json.dumps({"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": parameters})
    headers = {"Content_Type": "application/json", "Accept": "application/json, text/event-stream"}
    result = json.load(node.request("/mcp", call, **headers))["result"]
    assert not result.get("isError"), result
    return outcome(result["structuredContent"]["untrusted_data"])


def read_csv(body):
    return list(csv.reader(io.StringIO(body.decode("utf-8-sig"))))[1:]


READERS = {
    "csv": read_csv,
    "jsonl": lambda body: map(json.loads, body.splitlines()),
    "parquet": lambda body: pyarrow.parquet.ParquetFile(io.BytesIO(body)).read().to_pylist(),
}


def download(node, path, form):
    response = node.request(f"/api/v1/{path}&_format={form}")
    codes = re.findall(r"[\w-]+", response.getheader("X-Table-Warnings", ""))
    return comparable(READERS[form](response.read())), set(codes)


def check_chart(response, rows):
    """Bars are sorted by size, and a line has no place for the rows without a date."""
    header = response.readline().decode()
    drawn = comparable(csv.reader(response.read().decode().splitlines()))
    right = [value for key, value in rows if value != "" and (key or "datum" not in header)]
    assert sorted(value for _, value, *_note in drawn if value != "") == sorted(right)


@pytest.mark.parametrize("seed", SEEDS)
def test_all_interfaces_agree(node, seed):
    random, dataset, charts = Random(seed), node.dataset(), 0
    Path("t.csv").write_text(as_csv(random_table(random, DATES[seed % len(DATES)])))
    require(node.dela("put", "--dataset", dataset, "t.csv"))
    for count in range(200):
        if charts and count >= 20:
            break
        arguments, query = random_request(random)
        path = f"datasets/{dataset}/rows?{query}"
        result = node.api(f"{path}&_limit=100")
        right = outcome(result)
        assert through_mcp(node, {"dataset": dataset, "limit": 100, **arguments}) == right, query
        for form in READERS:
            assert download(node, path, form) == right, (form, query)
        response = node.request(f"/dataset/{dataset}/table?lang=en&{query}")
        page = html.unescape(response.read().decode())
        assert all(warning["message"]["en"] in page for warning in result["warnings"]), query
        link = re.search(r'href="/sql\?lang=en&(sql=[^"]+)"', page)
        rows, codes = outcome(node.api(f"sql?{link[1]}"))
        # SQL has a warning of its own about odd cells, which it reads as NULL.
        expected = (right[0], right[1] - {"odd-cells"})
        assert (rows, codes - {"odd-cells-null"}) == expected, ("SQL", query)
        has_one_measure = len(arguments.get("aggregates", [])) == 1 and "nr__max" not in query
        if has_one_measure and len(right[0]) > 3:
            check_chart(node.request(f"/dataset/{dataset}/chart.csv?lang=en&{query}"), right[0])
            charts += 1
    assert charts


def test_the_basis_of_sql_counts_each_row_once(node):
    dataset = node.dataset()
    rows = [{"ort": PLACES[number % 3], "belopp": number} for number in range(1, 31)]
    Path("t.csv").write_text(as_csv(rows))
    require(node.dela("put", "--dataset", dataset, "t.csv"))
    parts = "sum(belopp) FILTER (WHERE belopp > 5) a, sum(belopp) FILTER (WHERE belopp < 25) b"
    sql = f"WITH p AS (SELECT ort, {parts} FROM t GROUP BY ort) SELECT sum(a), sum(b) FROM p"

    result = node.api("sql", {"sql": sql, "tables": {"t": {"dataset": dataset}}})
    assert result["rows"] == [[450, 300]]
    assert 25 <= sum(entry["used"] for entry in result["basis"]) <= len(rows)
