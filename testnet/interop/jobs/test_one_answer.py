"""Random requests on a file, a multi-file table and a combined table get one answer everywhere.

The tables have masked cells, `..`, months without rows and, for odd seeds, a part that lacks rows.
"""

import csv
import html
import io
import json
import os
import re
from dataclasses import dataclass
from pathlib import Path
from random import Random
from urllib.parse import urlencode

import pytest
from publisher import Publisher, as_csv
from test_agreement import comparable, outcome
from trial import require

FIRST_SEED = int(os.environ.get("DELA_SEED", "0"))
SEEDS = range(FIRST_SEED, FIRST_SEED + int(os.environ.get("DELA_SEEDS", "2")))
REQUESTS = 12

MUNICIPALITIES = ["Lund", "Malmö", "Umeå", "Kiruna", "Visby", "Falun"]
SUPPLIERS = ["Granen AB", "Bygg, Berg AB", "Tallen AB", "Total Hygien AB"]
COLUMNS = {"nr": "integer", "datum": "date", "kommun": "string", "mottagare": "string"}
COLUMNS |= {"konto": "string", "belopp": "number"}
LISTED = ["nr", "kommun", "mottagare"]

# The operators of MCP, with those of the API, the CLI and CKAN.
OPERATORS = {
    "eq": ("exact", "=", "eq"),
    "gte": ("greater", ">=", "gte"),
    "lt": ("strictly_less", "<", "lt"),
}
FILTERS = [
    ("kommun", ["eq"], [*MUNICIPALITIES, "lund"]),
    ("mottagare", ["eq"], SUPPLIERS),
    ("belopp", ["gte", "lt"], ["100", "450.5"]),
    ("datum", ["gte", "lt"], ["2025-02-15", "2025-06-01"]),
]
GROUPS = [("kommun", ""), ("mottagare", ""), ("datum", "month")]

# The page of a combined table states these in its heading, from the same facts.
IN_HEADING = {"partial", "not-shared", "linked-only", "several-licences", "no-licence"}


@dataclass
class Table:
    """The names of one table in each interface."""

    kind: str
    id: str
    is_partial: bool
    resource: str = ""

    @property
    def is_combined(self):
        return self.kind == "combined"

    @property
    def api(self):
        return f"/api/v1/{'specifications' if self.is_combined else 'datasets'}/{self.id}/rows"

    def web(self, form):
        if self.is_combined:
            return f"/specification/{self.id}/{form}".removesuffix("/table")
        return f"/dataset/{self.id}/{form}"


@dataclass
class Request:
    filters: list
    group: tuple | None
    condition: str | None

    def query(self):
        pairs = [(f"{name}__{OPERATORS[op][0]}", value) for name, op, value in self.filters]
        if self.group:
            pairs += [(f"{self.group[0]}__groupby", self.group[1]), ("belopp__sum", "")]
        else:
            pairs.append(("_columns", ",".join(LISTED)))
        return urlencode(pairs + ([(f"_{self.condition}", "true")] if self.condition else []))


@pytest.fixture(scope="module")
def node(module_trial):
    return Publisher(module_trial, "answers")


def random_rows(random, first, months):
    def row(number):
        amount = f"{random.uniform(1, 900):.2f}"
        return {
            "nr": number,
            "datum": f"2025-{random.choice(months):02}-{random.randint(1, 28):02}",
            "kommun": random.choice(MUNICIPALITIES),
            "mottagare": random.choice(SUPPLIERS),
            "konto": "stöd" if number % 11 == 0 else "inköp",
            "belopp": ".." if random.random() < 0.04 else amount,
        }

    return [row(number) for number in range(first, first + 40)]


def share(node, dataset, name, rows, lacks_rows, *options):
    """A part that lacks rows is the first page of an API's response."""
    if lacks_rows:
        path = Path(f"{name}.json")
        path.write_text(json.dumps({"resultCount": 2 * len(rows), "results": rows}))
    else:
        path = Path(f"{name}.csv")
        path.write_text(as_csv(rows))
    masks = ["--mask-rows", "konto=stöd", "mottagare"] if not lacks_rows else []
    require(node.dela("put", str(path), "--dataset", dataset, "--yes", *masks, *options))


def make_table(node, kind, random, is_partial):
    parts = [random_rows(random, 1, [1, 2, 4]), random_rows(random, 41, [5, 8, 9])]
    if kind == "combined":
        fields = [{"name": name, "type": kind} for name, kind in COLUMNS.items()]
        new = {"title": f"Reskontra {random.random()}", "schema": {"fields": fields}}
        specification = node.api("specifications", new)["id"]
        for number, rows in enumerate(parts):
            lacks_rows = is_partial and number == 1
            share(node, node.dataset(), "del", rows, lacks_rows, "--conforms-to", specification)
        return Table(kind, specification, is_partial)

    dataset = node.dataset()
    if kind == "multi-file":
        for number, rows in enumerate(parts):
            lacks_rows = is_partial and number == 1
            share(node, dataset, f"del{number}", rows, lacks_rows, "--part-of", "reskontra")
        return Table(kind, dataset, is_partial)

    share(node, dataset, "allt", parts[0] + parts[1], is_partial)
    package = json.load(node.request(f"/api/3/action/package_show?id={dataset}"))["result"]
    return Table(kind, dataset, is_partial, package["resources"][0]["id"])


def random_request(random):
    picked = random.sample(FILTERS, random.choice([0, 1, 1, 2]))
    filters = [(name, random.choice(ops), random.choice(values)) for name, ops, values in picked]
    condition = random.choice([None, None, None, "complete", "strict"])
    return Request(filters, random.choice([None, None, *GROUPS]), condition)


def through_mcp(node, table, request):
    """Returns the rows and the codes of the warnings, or None for an error."""
    arguments = {"specification" if table.is_combined else "dataset": table.id, "limit": 100}
    arguments["filters"] = [{"column": c, "op": op, "value": v} for c, op, v in request.filters]
    if request.group:
        arguments["group_by"] = [{"column": request.group[0], "period": request.group[1] or None}]
        arguments["aggregates"] = [{"column": "belopp", "function": "sum"}]
    else:
        arguments["columns"] = LISTED
    if request.condition:
        arguments[request.condition] = True

    tool = "query_combined_table" if table.is_combined else "query_rows"
    parameters = {"name": tool, "arguments": arguments}
    call = json.dumps({"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": parameters})
    headers = {"Content_Type": "application/json", "Accept": "application/json, text/event-stream"}
    result = json.load(node.request("/mcp", call, **headers))["result"]
    return None if result.get("isError") else outcome(result["structuredContent"]["untrusted_data"])


def through_ckan(node, table, request):
    filters = {name: {OPERATORS[op][2]: value} for name, op, value in request.filters}
    arguments = {"resource_id": table.resource, "filters": filters, "fields": LISTED}
    if request.condition:
        arguments[f"_{request.condition}"] = True
    body = json.dumps(arguments)
    reply = node.request("/api/3/action/datastore_search", body, Content_Type="application/json")
    result = json.load(reply).get("result")
    return result and outcome(result | {"rows": result["records"]})


def header_codes(response):
    return set(re.findall(r"[\w-]+", response.getheader("X-Table-Warnings", "")))


def check_rowstore(node, table, request):
    """RowStore has only filters for equality, and returns all columns."""
    pairs = [(name, value) for name, op, value in request.filters if op == "eq"]
    query = urlencode(pairs + ([(f"_{request.condition}", "true")] if request.condition else []))
    right = node.request(f"{table.api}?{query}")
    found = node.request(f"/rowstore/dataset/{table.id}/json?{query}")
    assert found.status == right.status
    if right.status == 200:
        assert header_codes(found) == header_codes(right)
        numbers = [int(row["nr"]) for row in json.load(found)["results"]]
        assert numbers == [int(row["nr"]) for row in json.load(right)["rows"]]


def run_cli(node, table, request):
    arguments = ["rows", table.id, "--csv"]
    for name, op, value in request.filters:
        arguments += ["--where", f"{name}{OPERATORS[op][1]}{value}"]
    if request.group:
        grouping = f"{request.group[0]}__groupby={request.group[1]}".removesuffix("=")
        arguments += ["--where", grouping, "--where", "belopp__sum"]
    else:
        arguments += ["--columns", ",".join(LISTED)]
    if request.condition:
        arguments.append(f"--{request.condition}")
    return node.dela(*arguments, LANG="en_GB.UTF-8", LC_ALL="")


def read_csv(text):
    return comparable(list(csv.reader(io.StringIO(text.removeprefix("\ufeff"))))[1:])


def shown(node, table, form, query):
    """Returns the status and the text of a page."""
    response = node.request(f"{table.web(form)}?lang=en&{query}")
    return response.status, html.unescape(response.read().decode())


def messages(table, result):
    kept = [
        it for it in result["warnings"] if not table.is_combined or it["code"] not in IN_HEADING
    ]
    return [warning["message"]["en"] for warning in kept]


def check_figure(node, table, query, result):
    """Compares a chart or a map, and its embed, with the groups. Returns whether there is one."""
    status, numbers = shown(node, table, "chart.csv", query)
    if status == 404:
        return False
    assert status == 200, numbers

    sums = {key: value for key, value in comparable(result["rows"]) if value != ""}
    drawn = {row[0]: row[1] for row in read_csv(numbers) if row[1] != ""}
    # A month without rows is a gap or zero.
    assert {key: value for key, value in drawn.items() if key in sums or value} == sums, query

    _, embed = shown(node, table, "embed", query)
    assert all(message in embed for message in messages(table, result)), query
    warnings = re.findall(r'<p class="warning"[^>]*>(.*?)</p>', embed)
    assert len(warnings) <= len(result["warnings"]) + bool(result["left_out"]), (query, warnings)
    return True


def check_figures(node, table, request, result):
    """Returns the number of figures that were compared."""
    count = check_figure(node, table, request.query(), result)
    column, period = request.group
    if table.is_combined or period:
        return count

    filters = Request(request.filters, None, request.condition).query()
    chosen = f"{filters}&_along={column}&_measure=belopp__sum"
    count += check_figure(node, table, f"{chosen}&_view=chart", result)
    if column == "kommun":
        count += check_figure(node, table, f"{chosen}&_view=map", result)
    return count


def check_refusal(node, table, request, status):
    query = request.query()
    assert request.condition, query
    assert through_mcp(node, table, request) is None
    assert node.request(f"{table.api}.csv?{query}").status == status
    assert shown(node, table, "table", query)[0] == status
    assert shown(node, table, "embed", query)[0] == status
    cli = run_cli(node, table, request)
    assert cli.code != 0 and not cli.stdout, str(cli)
    if table.resource and not request.group:
        assert through_ckan(node, table, request) is None


def check_answer(node, table, request, result):
    query, right = request.query(), outcome(result)
    assert not (request.condition and table.is_partial), query
    assert through_mcp(node, table, request) == right, query

    download = node.request(f"{table.api}.csv?{query}")
    assert (read_csv(download.read().decode()), header_codes(download)) == right, query
    if table.resource and not request.group:
        assert through_ckan(node, table, request) == right, query

    cli = run_cli(node, table, request)
    assert read_csv(cli.stdout) == right[0], str(cli)
    printed = " ".join(cli.stderr.split())
    assert all(" ".join(it.split()) in printed for it in messages(table, result)), str(cli)

    status, page = shown(node, table, "table", query)
    assert status == 200, query
    assert all(message in page for message in messages(table, result)), query
    if request.group:
        assert all(f"{value:,.2f}" in page for _, value in right[0] if value != ""), query


@pytest.mark.parametrize("kind", ["file", "multi-file", "combined"])
@pytest.mark.parametrize("seed", SEEDS)
def test_every_interface_gives_the_same_answer(node, seed, kind):
    random = Random(f"{seed} {kind}")
    table = make_table(node, kind, random, is_partial=seed % 2 == 1)
    requests = [Request([], group, None) for group in GROUPS]
    requests += [random_request(random) for _ in range(REQUESTS)]

    figures = 0
    for request in requests:
        response = node.request(f"{table.api}?{request.query()}")
        if response.status == 200:
            result = json.load(response)
            check_answer(node, table, request, result)
            if request.group:
                figures += check_figures(node, table, request, result)
        else:
            check_refusal(node, table, request, response.status)
        if table.resource:
            check_rowstore(node, table, request)
    # A file that lacks rows has no chart.
    assert figures or (table.is_partial and table.kind == "file")
