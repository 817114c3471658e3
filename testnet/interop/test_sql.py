"""Checks a node's SQL: its results against DuckDB, and its warnings, limits and interfaces."""

import html
import io
import json
import math
import random
import re
from datetime import date, timedelta
from decimal import Decimal
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl, quote, urlencode

import duckdb
import pytest
from publisher import Publisher
from pyarrow import parquet
from trial import (
    ROOT,
    Trial,
    require,
)

IRI = "https://specifikationer.example/reskontra"
HEADER = "kopare;kommun_id;leverantor;leverantor_id;belopp;datum;forvaltning;fakturanummer;avtal"
TOTALS = "SELECT kopare, sum(belopp) FROM ledger GROUP BY 1 ORDER BY 1"
TOTALS_LINK = urlencode({"sql": TOTALS, "ledger.specification": IRI})
TOWNS = {"Provby": 9_400, "Testby": 5_100, "Skenby": 25_800, "Tomby": 700}
SAMPLES = "Plats;År;Halt (µg/l);Antal\nÅn;2024;1,5;3\nÅn ;2025;<0,5;4\nViken;2025;2,25;\nSjön;2025;4;8\nTotalt;2025;7,75;15\n"


def ledger(town: str, code: int) -> str:
    chance, lines = random.Random(code), []
    for row in range(700):
        supplier, day = (
            int(chance.random() ** 2 * 300),
            date(2024, 1, 1) + timedelta(row * 731 // 700),
        )
        amount = chance.lognormvariate(8.5, 1.4) * (-1 if row % 50 == 7 else 1)
        unit, contract = (
            chance.choice(["Skola", "Vård", "Gata"]),
            chance.choice(["", "KS-1", "KS-2"]),
        )
        firm, invoice = f"Firma {supplier} AB;L{supplier}", f"F{chance.randrange(150)}"
        lines.append(
            f"{town} kommun;{code};{firm};{amount:.2f};{day};{unit};{invoice};{contract}\n"
        )
    return "".join(lines)


class Analyst(Publisher):
    """A node with three ledgers and two registers, and a DuckDB with the same tables."""

    def __init__(self, trial: Trial) -> None:
        super().__init__(trial, "Provverket", "[sql]\nseconds = 30\n")
        self.duckdb = duckdb.connect()
        self.tables: dict[str, dict[str, str]] = {}
        towns = list(enumerate(TOWNS, 9901))
        people = [
            f"{code};{town} kommun;{year};{TOWNS[town] + year - 2025}\n"
            for code, town in towns
            for year in (2024, 2025)
        ]
        self.add("population", "kommunkod;kommun;ar;invanare\n" + "".join(people))
        self.add(
            "suppliers",
            "orgnr;bransch\n"
            + "".join(f"L{n};{'Bygg' if n % 3 else 'Konsult'}\n" for n in range(290)),
        )
        self.add("samples", SAMPLES)
        types = {
            "belopp": {"type": "number", "dela:role": "measure", "dela:summing": "always"},
            "datum": {"type": "date"},
        }
        fields = [{"name": it, "type": "string", **types.get(it, {})} for it in HEADER.split(";")]
        schema = {"fields": fields, "dela:population": self.tables["population"]}
        self.specification = self.api(
            "specifications", {"title": "Reskontra", "iris": [IRI], "schema": schema}
        )["id"]
        self.tables["ledger"] = {"specification": self.specification}
        ledgers = {town: ledger(town, code) for code, town in towns[:3]}
        for town, lines in ledgers.items():
            self.join(town, lines)
        Path("ledger.csv").write_text(HEADER + "\n" + "".join(ledgers.values()))
        self.duckdb.execute(
            "CREATE TABLE ledger AS FROM read_csv('ledger.csv', types = {belopp: 'DECIMAL(18, 2)'})"
        )

    def share(self, name: str, text: str, **more: Any) -> str:
        title = [{"text": name, "language": "sv"}]
        new = {"title": title, "description": title, "licence": "CC0-1.0", **more}
        dataset = str(self.api("datasets", new)["id"])
        Path(f"{name}.csv").write_text(text)
        require(self.dela("put", "--dataset", dataset, f"{name}.csv"))
        return dataset

    def add(self, name: str, text: str) -> None:
        self.tables[name] = {"dataset": self.share(name, text)}
        self.duckdb.execute(f"CREATE TABLE {name} AS FROM '{name}.csv'")

    def join(self, town: str, lines: str) -> None:
        dataset = self.share(
            town, f"{HEADER}\n{lines}", publisher=f"{town} kommun", conforms_to=[IRI]
        )
        path = f"specifications/{self.specification}/rows?_limit=1"
        self.trial.wait_for(
            "the combined table", lambda: dataset in str(self.api(path).get("editions"))
        )

    def post(self, sql: str, options: str = "") -> Any:
        tables = {name: it for name, it in self.tables.items() if name in sql.lower()}
        return self.request(f"/api/v1/sql?{options}", json.dumps({"sql": sql, "tables": tables}))

    def sql(self, sql: str, options: str = "") -> Any:
        return json.load(self.post(sql, options), parse_float=Decimal)

    def page(self, path: str) -> str:
        return html.unescape(
            self.request(quote(path, "/?&=%+"), Accept_Language="en").read().decode()
        )

    def refuses_sql(self, sql: str, pattern: str, options: str = "") -> None:
        got = self.sql(sql, options)
        is_clear = (
            400 <= got.get("status", 0) < 500 and got["hint"] and re.search(pattern, got["detail"])
        )
        assert is_clear, str(got)[:500]

    def warns(self, sql: str, *codes: str) -> None:
        got = self.sql(sql)
        found = "warnings" in got and {it["code"] for it in got["warnings"]}
        assert found == set(codes), got.get("warnings", got)


def is_same(ours: Any, theirs: Any) -> bool:
    if isinstance(theirs, list | tuple):
        return (
            isinstance(ours, list) and len(ours) == len(theirs) and all(map(is_same, ours, theirs))
        )
    if isinstance(theirs, float):
        return isinstance(ours, int | Decimal) and math.isclose(ours, theirs, rel_tol=1e-11)
    return bool(ours == (str(theirs) if isinstance(theirs, date) else theirs))


def add_large_table(node: Analyst) -> None:
    node.add(
        "large",
        "antal;belopp\n"
        + "".join(f"{10**15 - 1 - n};{n * 7919 % 40_000}.01\n" for n in range(40_000))
        + "1;\n",
    )


@pytest.fixture(scope="module")
def node(module_trial):
    """The node for the tests that leave its data and settings as they are."""
    node = Analyst(module_trial)
    add_large_table(node)
    return node


@pytest.fixture
def totals(node):
    return node.duckdb.execute(TOTALS).fetchall()


@pytest.fixture
def totals_csv(totals):
    return "kopare,sum(belopp)\n" + "".join(f"{name},{total}\n" for name, total in totals)


def questions(name):
    lines = (ROOT / f"testnet/questions/{name}.sql").read_text().splitlines()
    return [
        pytest.param(name, line, id=f"{name}.sql:{number}")
        for number, line in enumerate(lines, 1)
        if not line.startswith("--")
    ]


@pytest.mark.parametrize(("name", "sql"), questions("journalist") + questions("further"))
def test_a_result_equals_duckdb(node, name, sql):
    ours = node.sql(sql)
    theirs = node.duckdb.execute(sql).fetchall()
    assert theirs
    assert is_same(ours.get("rows"), theirs), ours
    if name == "journalist":
        # The register lacks some of the ledger's suppliers.
        expected = ["join-loses-rows"] if "JOIN suppliers" in sql else []
        assert [warning["code"] for warning in ours["warnings"]] == expected


def test_names_match_in_any_case_and_odd_cells_are_kept(node):
    got = node.sql(
        """SELECT år, "halt (µg/l)", "Halt (µg/l)__text", antal / 0 FROM samples WHERE plats = 'Ån'"""
    )
    assert got.get("rows") == [[2024, 1.5, None, None], [2025, None, "<0,5", None]], got


def test_sums_of_many_and_of_huge_numbers_are_exact(node):
    sql = "SELECT sum(antal), sum(CAST(belopp AS DECIMAL(18, 2))), count(belopp) FROM large WHERE belopp IS NULL OR belopp > 9"
    assert is_same(node.sql(sql).get("rows"), node.duckdb.execute(sql).fetchall()), node.sql(sql)


@pytest.mark.parametrize(
    "sql",
    [
        "COPY ledger TO 'out.csv'",
        "SET datafusion.execution.batch_size = 1",
        "DROP TABLE ledger",
        "CREATE EXTERNAL TABLE t STORED AS CSV LOCATION 'ledger.csv'",
        "SELECT 1; SELECT 2",
        "SELECT 1 INTO t",
        "",
    ],
)
def test_only_a_single_query_is_accepted(node, sql):
    node.refuses_sql(sql, "only a single query")


REFUSALS = {
    "SELECT count(*) FROM large a, large b": "every row with every other",
    "SELECT * FROM ledger a, ledger b": "the result has more than",
    "WITH RECURSIVE r AS (SELECT 1 AS n UNION ALL SELECT n FROM r) SELECT * FROM r": "recursive",
    "SELECT repeat('x', 2000000000)": "MiB of memory",
    f"SELECT {'(' * 500}1{')' * 500}": "nested too deeply",
    f"SELECT '{'x' * 20_000}'": "16 KiB",
    "SELECT * FROM 'ledger.csv'": "there is no table “ledger.csv”",
    "SELECT * FROM read_csv('ledger.csv')": "read_csv.* is not supported",
    "SELECT count(*) FROM range(1000000000000)": "range.* is not supported",
    "SELECT kopare,\n  sum(belop) FROM ledger GROUP BY 1": "line 2, column 7: there is no column “belop”",
    "SELECT sum(kopare) FROM ledger": "sum\\(\\) cannot take.*text",
    "SELECT * FROM ledger\nGROUP kopare": "line 2, column 1",
}


@pytest.mark.parametrize("sql", REFUSALS, ids=lambda sql: sql[:50])
def test_a_refusal_has_a_reason_and_a_hint(node, sql):
    node.refuses_sql(sql, REFUSALS[sql])


def test_a_link_gives_csv(node, totals_csv):
    assert node.page(f"/api/v1/sql?{TOTALS_LINK}&_format=csv").split() == totals_csv.split()


@pytest.mark.parametrize("form", ["json", "csv-semicolon", "jsonl", "xlsx"])
def test_a_link_gives_other_formats(node, form):
    assert node.request(f"/api/v1/sql?{TOTALS_LINK}&_format={form}").status == 200


def test_dela_sql_names_its_sources(node, totals_csv):
    output = node.dela("sql", TOTALS, "-t", f"ledger={node.specification}", "--format", "csv")
    assert output.stdout == totals_csv and output.matches(r"3 publishers \(CC0"), output


def test_parquet_has_exact_sums_and_the_query(node, totals):
    file = parquet.ParquetFile(io.BytesIO(node.post(TOTALS, "_format=parquet").read()))
    assert file.read()[1].to_pylist() == [total for _, total in totals]
    assert file.metadata.metadata[b"dela.sql"] == TOTALS.encode()


def test_mcp_has_the_same_rows(node, totals):
    call = {
        "name": "query_sql",
        "arguments": {"sql": TOTALS, "tables": [{"name": "ledger", "specification": IRI}]},
    }
    message = json.dumps({"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": call})
    data = json.load(node.request("/mcp", message, Content_Type="application/json"))["result"][
        "structuredContent"
    ]["untrusted_data"]
    assert data["rows"] == [[name, str(total)] for name, total in totals]


def test_the_page_has_a_chart_and_its_author(node, totals):
    page = node.page(f"/sql?{TOTALS_LINK}")
    for expected in ('<table class="bars', "A visitor wrote", f"{totals[0][1]:,}"):
        assert expected in page


@pytest.mark.parametrize(
    "query",
    [
        "datum=2025-03&avtal__differs=KS-1&belopp__gt=1000.5&_columns=belopp,datum&_sort=belopp",
        "datum__groupby=quarter&belopp__median&leverantor__distinct&_search=VÅRD+provby",
        "datum__groupby=month&__count&__count__gt=28&datum__less=2024&avtal__notin=KS-1,KS-2,o'n",
        "kopare__groupby&belopp__sum&leverantor__contains=A+1&avtal__isnull&_sort_desc=belopp__sum",
        "kopare__groupby&belopp__per=belopp&belopp__gt=0&_sort=belopp__per&_then_sort_desc=kopare",
    ],
)
def test_edit_as_sql_gives_the_same_rows(node, query):
    links = re.findall(
        r'href="/sql\?([^"]+)', node.page(f"/specification/{node.specification}?{query}")
    )
    edited = node.sql(dict(parse_qsl(links[0]))["sql"].replace("FROM reskontra", "FROM ledger"))
    rows = json.loads(node.page(f"/api/v1/specifications/{node.specification}/rows?{query}"))[
        "rows"
    ]
    assert rows
    assert is_same(edited.get("rows"), [list(row.values()) for row in rows]), edited


def test_publishers_are_compared(node, subtests):
    sums = node.duckdb.execute(
        "SELECT sum(belopp) FROM ledger GROUP BY year(datum), kopare ORDER BY year(datum), kopare"
    ).fetchall()
    before, now = sums[0][0], sums[3][0]
    for query, expected in {
        "_as=per-inhabitant&datum=2024": f"invanare, 2024.*9,399 inhabitants.*{before / 9_399:,.2f}",
        "_as=share": f"{100 * (before + now) / sum(it[0] for it in sums):.1f}\xa0%",
        "_as=change": f"2025-01 – 2025-12 compared with 2024-01 – 2024-12.*{abs(100 * now / before - 100):.1f}\xa0%",
        "_as=change&datum=2024": "no comparable figure",
        "_similar_to=Provby+kommun": "<tbody>(?!.*Skenby).*5,100 inhabitants",
        "_as=share&_measure=belopp__median": "cannot be shown that way",
    }.items():
        with subtests.test(query):
            page = node.page(f"/specification/{node.specification}/compare?{query}")
            assert re.search(expected, page.split('id="result"')[-1])


def test_sums_warn_of_total_rows_and_odd_cells(node):
    node.warns(
        "SELECT sum(n) FROM (SELECT antal * 2 AS n FROM samples)",
        "includes-totals",
        "cells-left-out",
    )
    node.warns("SELECT sum(antal) FROM samples WHERE plats LIKE 'Å%'")
    node.warns("SELECT plats FROM samples", "total-row")


def test_a_join_that_repeats_rows_gets_a_warning(node):
    node.warns(
        "SELECT sum(belopp) FROM ledger JOIN population ON kommunkod = kommun_id",
        "join-repeats-rows",
    )


def test_unequal_periods_and_shared_rows_get_warnings(trial):
    node = Analyst(trial)
    node.join("Tomby", "".join(ledger("Tomby", 9904).splitlines(keepends=True)[:300]))
    sql = "SELECT kommun, sum(belopp) FROM ledger JOIN population ON kommunkod = kommun_id AND ar = 2024"
    node.warns(f"{sql} GROUP BY 1", "unequal-periods")
    node.warns(f"{sql} WHERE datum < '2024-07-01' GROUP BY 1")
    node.join("Dubby", ledger("Provby", 9901))
    node.warns("SELECT sum(belopp) FROM ledger", "shared-rows")
    node.refuses_sql("SELECT sum(belopp) FROM ledger", "doubtful", "_strict=true")


def test_an_overwritten_table_is_rebuilt_before_it_is_queried(node):
    sql, stored = (
        "SELECT sum(antal), sum(belopp) FROM large",
        max(node.data.glob("files/**/*.tables"), key=lambda it: it.stat().st_size),
    )
    before, content = node.sql(sql)["rows"], stored.read_bytes()
    with stored.open("r+b") as file:
        file.seek(200_000)
        file.write(bytes(stored.stat().st_size - 220_000))
    assert node.sql(sql).get("rows") == before
    assert stored.read_bytes() == content


def test_restricted_hidden_and_removed_tables_are_refused(trial):
    node = Analyst(trial)
    iri = node.api(f"datasets/{node.tables['population']['dataset']}")["iri"]
    rights = "http://publications.europa.eu/resource/authority/access-right/RESTRICTED"
    Path("restricted.ttl").write_text(
        f"@prefix : <http://purl.org/dc/terms/> . <{iri}> a <http://www.w3.org/ns/dcat#Dataset> ;"
        f' :title "Folk"@sv ; :description "Folk"@sv ; :accessRights <{rights}> .'
    )
    require(node.dela("publish", "restricted.ttl"))
    require(node.dela("hide", node.tables["suppliers"]["dataset"], "--reason", "Prov"))
    require(
        node.dela(
            "put",
            "--dataset",
            node.tables["samples"]["dataset"],
            "--remove",
            "samples.csv",
            "--yes",
        )
    )
    for name in ("population", "suppliers", "samples"):
        node.refuses_sql(f"SELECT * FROM {name}", f"^{name}: ")


def test_cpu_time_is_limited(trial):
    node = Analyst(trial)
    add_large_table(node)
    node.configure("[sql]\nseconds = 1\n")
    node.start()
    node.refuses_sql(
        "SELECT max(a.belopp * b.belopp) FROM large a JOIN large b ON a.antal % 2 = b.antal % 2",
        "1 s of CPU time",
    )


def test_sql_can_be_turned_off(trial):
    node = Analyst(trial)
    node.configure("[sql]\nenabled = false\n")
    node.start()
    node.refuses_sql("SELECT 1", "turned off")
    page = node.page(f"/specification/{node.specification}")
    assert "Reskontra" in page and "/sql" not in page
