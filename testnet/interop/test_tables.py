"""Reads a sample table with pandas, DuckDB, ckanapi and the requests of a RowStore client."""

import subprocess
import sys
from urllib.parse import urlencode

import interop_tables
import pandas
import pytest


@pytest.fixture(scope="module")
def dataset(node_url):
    query = urlencode({"iri": interop_tables.DATASET})
    return interop_tables.ask(f"{node_url}/api/v1/datasets?{query}")["datasets"][0]["id"]


@pytest.fixture
def rows_url(node_url, dataset):
    return f"{node_url}/api/v1/datasets/{dataset}/rows"


@pytest.fixture
def file_url(node_url, dataset):
    return f"{node_url}/dataset/{dataset}/file/{interop_tables.FILE}"


@pytest.fixture
def table(file_url):
    return pandas.read_csv(file_url, dtype=str, keep_default_na=False)


def test_pandas_reads_the_file_and_its_rows(rows_url, file_url):
    interop_tables.check_pandas(rows_url, file_url)


def test_duckdb_reads_both_in_place(rows_url, file_url, table):
    interop_tables.check_duckdb(rows_url, file_url, table)


def test_ckanapi_pages_through_the_datastore(node_url, dataset, table):
    interop_tables.check_ckan(node_url, dataset, table)


def test_a_rowstore_client_pages_and_filters(node_url, table):
    interop_tables.check_rowstore(node_url, table)


def test_the_benchmark_runs_beside_duckdb(trial, pytestconfig):
    if not pytestconfig.getoption("full"):
        pytest.skip("benchmarks run with scripts/interop --full")
    bench = [trial.binaries / "dela-testnet", "bench", "--quick", "--python", sys.executable]
    names = ["tables", "reading", "analysis", "time-series", "long-table"]
    only = [f"--only={name}" for name in names]
    subprocess.run([*bench, *only], check=True)
