"""Runs the example program of "Keep a copy current" against real nodes."""

import json
import shutil
import sqlite3
import subprocess
import sys
from contextlib import closing
from pathlib import Path
from urllib.request import urlopen

from publisher import Publisher
from trial import require

PROGRAM = Path(__file__).resolve().parents[2] / "docs/examples/mirror.py"


def mirror(url):
    command = [sys.executable, PROGRAM, url, "copy.db"]
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def query(sql):
    with closing(sqlite3.connect("copy.db")) as database:
        return database.execute(sql).fetchall()


def test_the_copy_follows_editions_removals_and_a_rollback(trial):
    node = Publisher(trial, "mirrored")
    first, second = node.dataset(), node.dataset()

    def share(dataset, count):
        Path("f.csv").write_text("namn,belopp\n" + "".join(f"F{n},{n}\n" for n in range(count)))
        require(node.dela("put", "f.csv", "--dataset", dataset))

    def copied():
        mirror(node.url)
        sql = "SELECT id, count(dataset) FROM datasets LEFT JOIN rows ON dataset = id GROUP BY id"
        return dict(query(sql))

    share(first, 20)
    Path("karta.bin").write_bytes(bytes(range(256)))
    require(node.dela("put", "karta.bin", "--dataset", second, "--force"))
    assert copied() == {first: 20, second: 0}
    trial.stop(node.name)
    # Unlike a copy, a snapshot leaves no sign in the folder.
    shutil.copytree(node.data, "snapshot", ignore=shutil.ignore_patterns("provenance"))
    node.start()
    assert mirror(node.url).startswith("0 updated"), "a restart keeps the position"

    share(first, 21)
    share(second, 30)
    assert copied() == {first: 21, second: 30}
    require(node.dela("put", "--remove", "f.csv", "--dataset", first, "--personal-data", "--yes"))
    require(node.dela("withdraw", second, "--reason", "Fel", "--yes"))
    assert copied() == {first: 0}
    assert query("SELECT * FROM rows") == []

    trial.stop(node.name)
    shutil.rmtree(node.data)
    shutil.move("snapshot", node.data)
    node.start()
    # The new history grows past the client's position.
    later = {node.dataset(): 0 for _ in range(20)}
    assert copied() == {first: 20, second: 0, **later}


def test_the_copy_gets_a_new_name_of_the_agency(trial):
    node = Publisher(trial, "Gammelby")
    node.dataset()

    def names():
        mirror(node.url)
        return query("SELECT json_extract(json, '$.agency_name') FROM datasets")

    assert names() == [("Gammelby",)]
    node.command[-1] = "Nyby"
    node.start()
    trial.wait_for("the new name", lambda: names() == [("Nyby",)])


def test_the_copy_has_the_tables_of_every_agency(trial, node_url):
    mirror(node_url)
    with urlopen(f"{node_url}/api/v1/datasets?kind=dataset") as response:
        assert query("SELECT count(*) FROM datasets") == [(json.load(response)["total"],)]
    signed = sum(
        table["rows"]
        for (dataset,) in query("SELECT json FROM datasets")
        for file in json.loads(dataset).get("files", [])
        for table in file["editions"][0].get("tables", [])
    )
    assert query("SELECT count(*) FROM rows") == [(signed,)]
    assert signed > 100
