"""Runs SQL on one thread of an in-memory DuckDB, for `dela-testnet bench`.

The first line of output is DuckDB's version. Each line of input is then a JSON list of statements,
and each further line of output has their results as text and the CPU time that they took.
"""

import importlib
import json
import sys
import time


def main() -> None:
    # Imported by name because the linters' environment does not have the package.
    duckdb = importlib.import_module("duckdb")
    connection = duckdb.connect(config={"threads": 1})
    # A progress bar would be written between the lines of output.
    connection.execute("SET enable_progress_bar = false")
    print(duckdb.__version__, flush=True)
    for line in sys.stdin.buffer:
        statements = json.loads(line)
        started = time.process_time()
        results = [connection.execute(statement).fetchall() for statement in statements]
        milliseconds = (time.process_time() - started) * 1000
        texts = [[["" if c is None else str(c) for c in row] for row in rows] for rows in results]
        print(json.dumps({"milliseconds": milliseconds, "results": texts}), flush=True)


if __name__ == "__main__":
    main()
