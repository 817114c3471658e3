"""A seeded differential test of table queries against DuckDB.

A node shares generated tables, and the results of random queries are compared exactly, in JSON,
JSON Lines, CSV and Parquet. The options --seed and --cases choose the queries. Further tests check
the types that pandas, DuckDB and openpyxl find in the downloads.
"""

import csv
import gc
import io
import json
import re
import urllib.error
import urllib.parse
import urllib.request
from collections import Counter
from dataclasses import dataclass, replace
from datetime import date, datetime, time
from decimal import Decimal, InvalidOperation
from functools import partial
from pathlib import Path
from random import Random
from typing import Any

import duckdb
import openpyxl
import pandas
import pyarrow
import pytest
import query_cases
import query_tables
import trial
from pyarrow import parquet
from query_cases import Case
from query_tables import Cell, Table

FORMATS = ["json", "jsonl", "csv", "parquet"]

# With fewer cases, a seed may not use every operator and function.
CASES_MIN = 400

# The most rows of a JSON response, and of a random download.
PAGE_ROWS_MAX = 1_000
DOWNLOAD_ROWS_MAX = 3_000

# The most digits of a number in a spreadsheet.
SHEET_DIGITS_MAX = 15

SQL_TYPES = {
    "text": "VARCHAR",
    "code": "VARCHAR",
    "day": "DATE",
    "moment": "TIMESTAMP",
    "boolean": "BOOLEAN",
}

Row = list[object]


class RequestError(Exception):
    """The node returned an error status."""


@dataclass
class Result:
    total: int
    names: list[str]
    rows: list[Row]
    left_out: int | None = None


class Dela:
    """A node that shares the tables."""

    def __init__(self, run: trial.Trial) -> None:
        self.node = trial.Node(run, "Provby")
        self.node.configure("")
        self.node.start()
        self.datasets: dict[str, str] = {}

    def request(self, path: str, body: bytes | None = None, media_type: str = "") -> Any:
        request = urllib.request.Request(f"http://127.0.0.1:{self.node.port}/api/v1/{path}", body)
        if body is not None:
            token = (self.node.data / "token").read_text().strip()
            request.add_header("Authorization", f"Bearer {token}")
            request.add_header("Content-Type", media_type)
        try:
            return urllib.request.urlopen(request, timeout=trial.TIMEOUT_SECONDS)
        except urllib.error.HTTPError as error:
            raise RequestError(f"{error.code} {error.read().decode()}") from None

    def share(self, table: Table) -> None:
        text = [{"text": table.name, "language": "en"}]
        body = json.dumps({"title": text, "description": text}).encode()
        dataset = json.load(self.request("datasets", body, "application/json"))["id"]
        # Random digits can look like personal identity numbers.
        self.request(f"datasets/{dataset}/files?name=t.csv&anyway=true", table.csv(), "text/csv")
        self.datasets[table.name] = dataset

    def download(self, case: Case, form: str) -> tuple[int, bytes]:
        """Returns the total number of rows, and the body."""
        with self.request(f"datasets/{self.datasets[case.table.name]}/{url(case, form)}") as reply:
            return int(reply.headers["X-Total-Count"]), reply.read()

    def query(self, case: Case, form: str) -> Result:
        total, body = self.download(case, form)
        load = partial(json.loads, parse_float=Decimal, parse_int=Decimal)
        if form == "json":
            page = load(body)
            names = [column["name"] for column in page["columns"]]
            rows = [[row[name] for name in names] for row in page["rows"]]
            return Result(int(page["total"]), names, rows, int(page["left_out"]))
        if form == "jsonl":
            objects = [load(line) for line in body.splitlines()]
            names = list(objects[0]) if objects else [column.name for column in case.columns]
            return Result(total, names, [list(row.values()) for row in objects])
        if form == "csv":
            names, *lines = csv.reader(io.StringIO(body.decode(), newline=""))
            are_numbers = [column.kind == "number" for column in case.columns]
            # The tables have one text that could run as a formula, and it must be escaped.
            assert not any(cell.startswith("=") for line in lines for cell in line)
            lines = [[cell.replace("'=", "=") for cell in line] for line in lines]
            rows = [list(map(parse_text, line, are_numbers)) for line in lines]
            return Result(total, names, rows)
        return read_parquet(total, body)


def url(case: Case, form: str) -> str:
    parameters = [*case.parameters, ("_format", form)]
    if case.limit is not None:
        parameters.append(("_limit", str(case.limit)))
    if case.offset:
        parameters.append(("_after", str(case.offset)))
    return f"rows?{urllib.parse.urlencode(parameters)}"


def parse_text(text: str, is_number: bool) -> object:
    """Returns a plain number by value. Odd cells and markers stay text."""
    try:
        return Decimal(text) if is_number else text or None
    except InvalidOperation:
        return text or None


def read_parquet(total: int, body: bytes) -> Result:
    """Reads a Parquet download. The odd cells of a column NAME are in the column NAME__text."""
    columns = parquet.read_table(io.BytesIO(body), use_threads=False).to_pydict()
    for name in [name for name in columns if name.endswith("__text")]:
        owner = name.removesuffix("__text")
        pairs = zip(columns[owner], columns.pop(name), strict=True)
        columns[owner] = [value if odd is None else odd for value, odd in pairs]
    return Result(total, list(columns), [list(row) for row in zip(*columns.values(), strict=True)])


class Oracle:
    """DuckDB, with the values that the tables were generated from."""

    def __init__(self) -> None:
        self.connection = duckdb.connect(config={"threads": 1})
        self.connection.execute("SET enable_progress_bar = false")
        self.connection.execute(query_cases.COLLATION)

    def load(self, table: Table) -> None:
        arrays: dict[str, object] = {"position": range(len(table.columns[0].cells))}
        selected = ["position"]
        for index, column in enumerate(table.columns):
            texts, values, odd = zip(*column.cells, strict=True)
            arrays |= {f"text{index}": texts, f"value{index}": values, f"odd{index}": odd}
            sql_type = SQL_TYPES.get(column.kind, f"DECIMAL(38, {column.decimals})")
            value = f"value{index}::{sql_type}"
            selected.append(query_cases.layout(column, value, f"text{index}", f"odd{index}"))
        self.connection.register("cells", pyarrow.table(arrays))
        self.connection.execute(
            f"CREATE TABLE {table.name} AS FROM cells SELECT {','.join(selected)}"
        )

    def count(self, sql: str) -> int:
        return int(self.connection.execute(sql).fetchone()[0])

    def total(self, case: Case) -> int:
        return self.count(f"SELECT count(*) FROM {case.source}")

    def query(self, case: Case, form: str, total: int) -> Result:
        convert = typed_cell if form == "parquet" else written_cell
        names = [column.name for column in case.columns]
        rows = [
            list(map(convert, names, row[0::3], row[1::3], row[2::3]))
            for row in self.connection.execute(case.rows_sql()).fetchall()
        ]
        left_out = self.count(case.left_out) if form == "json" else None
        return Result(total, names, rows, left_out)


def written_cell(_name: str, text: str, value: object, _is_odd: bool) -> object:
    """Text formats have numbers by value, and all other cells as written."""
    return value if isinstance(value, Decimal) else text or None


def typed_cell(name: str, text: str, value: object, is_odd: bool) -> object:
    """Parquet has the values, and for an average the nearest float."""
    if isinstance(value, Decimal) and name.endswith("__avg"):
        return float(value)
    return text if is_odd else value


def difference(found: Result, expected: Result) -> str | None:
    """Describes the first difference between two results."""
    for what in ("total", "names", "left_out"):
        if getattr(found, what) != getattr(expected, what):
            return f"{what} is {getattr(found, what)}, and in DuckDB {getattr(expected, what)}"
    for index, (one, other) in enumerate(zip(found.rows, expected.rows, strict=False)):
        if one != other:
            return f"row {index} is {one}, and in DuckDB {other}"
    if len(found.rows) != len(expected.rows):
        return f"there are {len(found.rows)} rows, and in DuckDB {len(expected.rows)}"
    return None


class Comparison:
    """Runs queries on both sides, and counts those that had rows to compare."""

    def __init__(self, dela: Dela, oracle: Oracle) -> None:
        self.dela = dela
        self.oracle = oracle
        self.differences: list[str] = []
        self.with_rows: Counter[str] = Counter()

    def run(self, case: Case, form: str, total: int) -> None:
        expected = self.oracle.query(case, form, total)
        try:
            problem = difference(self.dela.query(case, form), expected)
        except RequestError as error:
            problem = str(error)
        if problem:
            query = urllib.parse.unquote_plus(url(case, form))
            self.differences.append(f"{case.table.name} {query!r}: {problem}")
        if expected.rows:
            self.with_rows.update([*case.features, form, case.table.name, "all"])

    def run_page(self, random: Random, case: Case) -> None:
        """Compares a random part of a result, in a random format."""
        form, total = random.choice(FORMATS), self.oracle.total(case)
        case.offset = random.choice([0, 0, random.randrange(total + 1), max(total - 7, 0)])
        case.limit = random.choice([1, 20, 100, 100, PAGE_ROWS_MAX])
        if form in ("csv", "parquet") and total <= DOWNLOAD_ROWS_MAX and random.random() < 0.3:
            case.limit = None
        self.run(case, form, total)


@pytest.fixture(scope="module")
def tables(pytestconfig):
    # The tables are millions of small objects without cycles, which each collection would visit.
    gc.disable()
    seed = pytestconfig.getoption("seed")
    random = Random(seed)
    yield {
        "small": query_tables.varied(random, "small", 60),
        "medium": query_tables.varied(random, "medium", 2_000),
        "large": query_tables.large(random),
    }
    gc.enable()


@pytest.fixture(scope="module")
def dela(module_trial, tables):
    dela = Dela(module_trial)
    for table in tables.values():
        dela.share(table)
    return dela


@pytest.fixture(scope="module")
def oracle(tables):
    oracle = Oracle()
    for table in tables.values():
        oracle.load(table)
    return oracle


def test_random_queries_equal_duckdb(dela, oracle, tables, pytestconfig):
    seed = pytestconfig.getoption("seed")
    cases = pytestconfig.getoption("cases")
    assert cases >= CASES_MIN, "with fewer --cases, some operators may not be used"
    comparison = Comparison(dela, oracle)
    for number in range(cases):
        # Each case has its own generator, so a longer run begins with the cases of a shorter one.
        random = Random(f"{seed} {number}")
        (table,) = random.choices(list(tables.values()), weights=[2, 7, 1])
        comparison.run_page(random, query_cases.generate(random, table, number))
    assert not comparison.differences, "\n".join(comparison.differences[:20])
    counts = comparison.with_rows
    assert counts["all"] > cases * 0.6, f"{counts['all']} of {cases} random queries have rows"
    needed = {*query_cases.all_features(), *FORMATS, *tables}
    unused = sorted(needed - set(counts))
    assert not unused, "they cover every operator, function, format and table"


def test_large_results_equal_duckdb(dela, oracle, tables):
    """Compares results of many batches: all rows sorted, and a group for each amount."""
    comparison = Comparison(dela, oracle)
    large = tables["large"]
    serial, supplier, amount = large.columns[:3]
    for form, column in (("csv", amount), ("parquet", supplier)):
        case = replace(query_cases.whole(large), columns=[serial, column])
        case.parameters = [("_sort_desc", column.name), ("_columns", f"radnr,{column.name}")]
        case.order = f"{query_cases.ordering(column, 'DESC')}, position"
        comparison.run(case, form, len(column.cells))
    case = query_cases.whole(large)
    query_cases.add_groups(Random(0), case, [amount])
    comparison.run(case, "jsonl", oracle.total(case))
    assert not comparison.differences, "\n".join(comparison.differences[:20])


def test_a_planted_difference_is_found(dela, oracle, tables):
    """The comparison must notice a change of one hundredth in one of DuckDB's cells."""
    comparison = Comparison(dela, oracle)
    table = tables["small"]
    case = replace(query_cases.whole(table), limit=PAGE_ROWS_MAX)
    oracle.connection.begin()
    oracle.connection.execute(f"UPDATE {table.name} SET belopp = belopp + 0.01 WHERE position = 0")
    for form in FORMATS:
        comparison.run(case, form, oracle.total(case))
    oracle.connection.rollback()
    noticed = [problem for problem in comparison.differences if "row 0 is" in problem]
    assert len(noticed) == len(FORMATS)


def test_duckdb_and_pandas_read_the_types_of_parquet(dela, oracle, tables):
    table = tables["medium"]
    path = Path("table.parquet")
    path.write_bytes(dela.download(query_cases.whole(table), "parquet")[1])
    relation = oracle.connection.read_parquet(str(path))
    types = dict(zip(relation.columns, map(str, relation.types), strict=True))
    frame = pandas.read_parquet(path, dtype_backend="numpy_nullable")
    wrong_in_duckdb, wrong_in_pandas = [], []
    for column in table.columns:
        values = [cell.value for cell in column.cells]
        number_type = rf"DECIMAL\(\d+,{column.decimals}\)" if column.decimals else "BIGINT"
        fits = re.fullmatch(SQL_TYPES.get(column.kind, number_type), types[column.name])
        if not fits or [row[0] for row in relation.select(f'"{column.name}"').fetchall()] != values:
            wrong_in_duckdb.append((column.name, types[column.name]))
        if [None if pandas.isna(value) else value for value in frame[column.name]] != values:
            wrong_in_pandas.append((column.name, frame[column.name].dtype))
    assert not wrong_in_duckdb, "DuckDB reads the Parquet's types and values"
    assert not wrong_in_pandas, "pandas reads the Parquet's types and values"


def sheet_cell(cell: Cell) -> tuple[str, object]:
    """Returns the type and the value that openpyxl must find."""
    value = cell.value
    if value is None:
        return ("s", cell.text) if cell.text.strip() else ("n", None)
    if isinstance(value, bool):
        return "b", value
    if isinstance(value, Decimal):
        # A longer number is text, because a spreadsheet would round it.
        fits = len(value.normalize().as_tuple().digits) <= SHEET_DIGITS_MAX
        return ("n", float(value)) if fits else ("s", value)
    if isinstance(value, date):
        return "d", value if isinstance(value, datetime) else datetime.combine(value, time())
    return "s", value


def test_openpyxl_reads_the_types_of_a_workbook(dela, tables):
    table = tables["medium"]
    _, body = dela.download(query_cases.whole(table), "xlsx")
    sheet = openpyxl.load_workbook(io.BytesIO(body)).worksheets[0]
    wrong: list[object] = []
    for column, cells in zip(table.columns, sheet.iter_cols(), strict=True):
        is_number = column.kind == "number"
        found = [
            ("s", parse_text(it.value, is_number))
            if it.data_type == "s"
            else (it.data_type, it.value)
            for it in cells
        ]
        expected = [("s", column.name), *map(sheet_cell, column.cells)]
        wrong.extend(pair for pair in zip(found, expected, strict=True) if pair[0] != pair[1])
    assert not wrong, wrong[:5]
