"""Compares random table queries with DuckDB. Run `scripts/interop --prepare` first.

usage: target/interop-venv/bin/python scripts/interop_queries.py BINARIES [--seed N] [--cases N]
"""

import os
import sys
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1] / "testnet/interop/test_queries.py"

if __name__ == "__main__":
    if len(sys.argv) < 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    options = [f"--binaries={sys.argv[1]}", *sys.argv[2:]]
    os.execv(sys.executable, [sys.executable, "-m", "pytest", str(TESTS), *options])
