"""Checks of scripts/interop for software that reads tables.

pandas, DuckDB with its own extension for HTTP, and ckanapi are run as they are. For
EntryScape's RowStore there is no client: it is asked as its documentation says, and as
programs do that are written for one.
"""

import json
import urllib.parse
import urllib.request
from pathlib import Path

import duckdb
import duckdb_extension_httpfs
import pandas
from ckanapi import RemoteCKAN, ValidationError

from interop import Failed, demand

# A dataset of the sample agencies, its file, and the id that its agency's RowStore has.
DATASET = "https://data.havsvik.example/dataset/laddplatser"
FILE = "laddplatser.csv"
ROWSTORE = "5d1c7a52-8f0e-4c1b-9a57-3e2f61b0c9d4"


def ask(address: str) -> dict:
    """What is answered at an address, as JSON."""
    with urllib.request.urlopen(address) as answer:
        return json.load(answer)


def check_pandas(rows: str, file: str) -> pandas.DataFrame:
    """pandas reads the file and its rows, and both are the same."""

    def read(address: str) -> pandas.DataFrame:
        return pandas.read_csv(address, dtype=str, keep_default_na=False)

    table = read(file)
    demand(len(table) > 0 and table.equals(read(f"{rows}?_format=csv")), "pandas reads the same twice")
    column = table.columns[-3]
    query = urllib.parse.urlencode({"_format": "csv", column: table[column].iloc[0]})
    wanted = table[table[column] == table[column].iloc[0]].reset_index(drop=True)
    demand(wanted.equals(read(f"{rows}?{query}")), "a filter finds what pandas finds")
    return table


def check_duckdb(rows: str, file: str, table: pandas.DataFrame) -> None:
    """DuckDB reads both in place."""
    extensions = Path(duckdb_extension_httpfs.__path__[0]).rglob("httpfs.duckdb_extension")
    connection = duckdb.connect()
    connection.execute(f"LOAD '{next(extensions)}'")
    for address in (file, f"{rows}?_format=csv"):
        count = connection.execute("SELECT count(*) FROM read_csv(?)", [address]).fetchone()
        demand(count == (len(table),), f"DuckDB counts the rows of {address.rsplit('/', 1)[1]}")


def check_ckan(base: str, dataset: str, table: pandas.DataFrame) -> None:
    """ckanapi finds the resource and all its records, page by page."""
    ckan = RemoteCKAN(base, user_agent="dela-interop")
    resources = ckan.action.package_show(id=dataset)["resources"]
    active = [one["id"] for one in resources if one["datastore_active"]]
    demand(len(active) == 1, "ckanapi finds one resource with a datastore")
    records, limit = [], 7
    while True:
        page = ckan.action.datastore_search(
            resource_id=active[0], limit=limit, offset=len(records), sort="_id"
        )
        records.extend(page["records"])
        if not page["records"]:
            break
    demand(page["total"] == len(records) == len(table), "ckanapi pages through all records")
    demand([one["_id"] for one in records] == list(range(1, len(table) + 1)), "each has its _id")
    column = table.columns[0]
    found = ckan.action.datastore_search(
        resource_id=active[0], filters={column: [records[0][column], records[-1][column]]}
    )
    demand(found["total"] == 2, "ckanapi filters by a list of values")
    try:
        ckan.action.datastore_search(resource_id=active[0], filters={"nowhere": 1})
    except ValidationError:
        demand(True, "ckanapi is told of a column that is not there")
    else:
        raise Failed("a column that is not there is no error")


def check_rowstore(base: str, table: pandas.DataFrame) -> None:
    """A program that asks a RowStore goes on with another host."""
    address = f"{base}/rowstore/dataset/{ROWSTORE}"
    rows, page = [], ask(f"{address}?_limit=10&_offset=0")
    demand({"results", "resultCount", "limit", "offset", "queryTime"} <= page.keys(), "a RowStore")
    while True:
        rows.extend(page["results"])
        if "next" not in page:
            break
        page = ask(page["next"])
    demand(len(rows) == page["resultCount"] == len(table), "its pages have all rows")
    column = table.columns[0]
    demand(list(rows[0]) == [name.lower() for name in table.columns], "its columns are in lower case")
    value = str(rows[0][column.lower()])
    query = urllib.parse.urlencode({column.lower(): "^" + value[:2], "_limit": 500})
    begin = ask(f"{address}/json?{query}")["results"]
    expected = [row for row in rows if row[column.lower()].startswith(value[:2])]
    demand(begin == expected, "a regular expression finds what begins so")
    info = ask(f"{address}/info")
    demand(info["rowcount"] == len(table) and info["status"] == 3, "it tells of the table")
