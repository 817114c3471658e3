"""Compares the forms of SQL in dialect.txt with a real PostgreSQL."""

import json
import re
from datetime import UTC, datetime
from pathlib import Path

import pytest
from postgres import Postgres
from publisher import Publisher
from trial import require

COLUMNS = 'id int, n int, x numeric, s text COLLATE "C.utf8", d date, m timestamp'
TYPES = ["integer", "integer", "number", "string", "date", "datetime"]
TABLE = """id,n,x,s,d,m
1,7,50356778.40,Aby,2025-01-31,2025-01-31T23:30:15.5
2,-3,-2.50,Åby 10,2024-12-30,2025-03-01T00:00:00
3,2,0.45,Äby 9,2024-02-29,2024-07-01T12:05:09
4,2,20.50,ab-cd e,2025-03-02,2025-03-01T08:00:00
5,5,3.00,Zby,2000-01-01,2000-01-02T01:00:00
6,,,,,
"""
LINES = Path(__file__).with_name("dialect.txt").read_text().splitlines()


@pytest.fixture(scope="module")
def server(module_trial):
    server = Postgres(module_trial, "postgres")
    Path("t.csv").write_text(TABLE)
    server.sql(f"CREATE TABLE t ({COLUMNS})", r"\copy t FROM t.csv CSV HEADER")
    return server


@pytest.fixture(scope="module")
def query(module_trial, server):
    node = Publisher(module_trial, "dialect", "[sql]\nseconds = 30\n")
    names = TABLE.splitlines()[0].split(",")
    fields = [{"name": name, "type": kind} for name, kind in zip(names, TYPES, strict=True)]
    Path("schema.json").write_text(json.dumps({"fields": fields}))
    dataset = node.dataset()
    require(node.dela("put", "--dataset", dataset, "--schema", "schema.json", "t.csv"))
    return lambda sql: node.api("sql", {"sql": sql, "tables": {"t": {"dataset": dataset}}})


def comparable(cell):
    """A result has no empty texts, and a date equals its midnight."""
    if isinstance(cell, str) and re.fullmatch(r"\d{4}-\d\d-\d\d(T.*)?", cell):
        time = datetime.fromisoformat(cell)
        return time.replace(tzinfo=time.tzinfo or UTC).astimezone(UTC).isoformat()
    return None if cell == "" else cell


@pytest.mark.parametrize("line", [line for line in LINES if line and line[0] not in "#!"])
def test_a_form_means_what_it_means_in_postgresql(server, query, line):
    sql = line if line.startswith("SELECT") else f"SELECT {line} FROM t ORDER BY t.id"
    text = server.sql("SET timezone = 'UTC'", f"SELECT json_agg(result) FROM ({sql}) result")
    expected = json.loads(text, object_pairs_hook=lambda row: [comparable(v) for _, v in row])
    result = query(sql)
    assert "rows" in result, result["detail"]
    for row, right in zip(result["rows"], expected, strict=True):
        near = [pytest.approx(cell, rel=1e-11) if type(cell) is float else cell for cell in right]
        assert [comparable(cell) for cell in row] == near, (row, right)


@pytest.mark.parametrize("line", [line for line in LINES if line.startswith("!")])
def test_a_refusal_names_the_form_to_use(server, query, line):
    sql, hint = line.removeprefix("! ").split(" => ")
    server.sql(sql)
    assert hint in query(sql)["hint"]
