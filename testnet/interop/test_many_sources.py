"""The client's output for a combined table that has more sources than the short form lists."""

import json
import zipfile
from pathlib import Path
from urllib.request import urlopen

from guides import Server
from trial import require


def test_the_client_counts_all_sources_and_lists_them_in_json(trial):
    server = Server(trial, "discover = false\n")
    fields = [{"name": "supplier", "type": "string"}, {"name": "amount", "type": "number"}]
    Path("schema.json").write_text(json.dumps({"fields": fields}))
    added = server.type("dela --json spec add schema.json --title Ledger")
    ledger = require(added).json()["id"]
    for publisher, tables in [("Norrby kommun", 100), ("Sydby kommun", 2)]:
        with zipfile.ZipFile("days.zip", "w") as archive:
            for day in range(tables):
                archive.writestr(f"{day}.csv", f"supplier,amount\n{publisher} {day},1.25\n")
        options = f"--publisher '{publisher}' --conforms-to {ledger} --licence CC0-1.0"
        texts = f"--title '{publisher}@en' --description Invoices.@en"
        require(server.type(f"dela put days.zip --new {texts} {options}"))

    rows = require(server.type(f"dela rows {ledger} --complete --sum amount"))
    assert "127.50" in rows.stdout
    assert "sources: 2 files from 2 publishers" in rows.stderr
    whole = require(server.type(f"dela --json rows {ledger}")).json()
    assert len(whole["editions"]) == 102

    result = require(server.type(f"dela sql -t t={ledger} 'SELECT count(*) FROM t'"))
    assert "from 2 publishers" in result.stderr
    query = f"sql=SELECT+count(*)+FROM+t&t.specification={ledger}&_short=true"
    with urlopen(f"{server.url}/api/v1/sql?{query}") as response:
        [source] = json.load(response)["sources"]
    assert source["counts"] == {"editions": 102, "files": 2, "publishers": 2, "missing": 0}
    assert len(source["editions"]) == 100

    shown = require(server.type(f"dela spec show {ledger}")).stdout
    counts = [line.split()[1:5] for line in shown.splitlines() if "by kommun " in line]
    assert counts == [["Norrby", "kommun", "100", "100"], ["Sydby", "kommun", "2", "2"]]
    coverage = require(server.type(f"dela --json spec show {ledger}")).json()["coverage"]
    assert len(coverage["editions"]) == 102
