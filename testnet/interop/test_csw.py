"""The checks of scripts/try-csw."""

import re
import sqlite3
import sys
from contextlib import closing
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

from trial import SCRIPTS, Node, Output, Trial, free_port, main, require

OWNERS = ("Havsviks kommun", "Tallmarks län", "Is- och farledsverket")

# Three pages of ten records, the last one partly filled.
RECORD_COUNT = 25


@dataclass
class Record:
    """The values for try_csw_record.xml."""

    identifier: str
    title: str
    owner: str
    terms: str
    url: str
    box: tuple[float, float, float, float]  # west, south, east, north


RECORDS = [
    Record(
        identifier=f"0a0a0a0a-0000-4000-8000-{number:012}",
        title=f"Påhittad sjökarta {number}",
        owner=OWNERS[number % len(OWNERS)],
        terms="CC BY 4.0" if number % 2 else "No conditions apply",
        url=f"https://geo.havsvik.example/{number}.gpkg",
        box=(11.5, 55.25, 12 + number / 4, 56 + number / 4),
    )
    for number in range(RECORD_COUNT)
]


def write_records() -> None:
    template = (SCRIPTS / "try_csw_record.xml").read_text(encoding="utf-8")
    Path("records").mkdir()
    for record in RECORDS:
        path = Path("records", f"{record.identifier}.xml")
        path.write_text(template.format_map(asdict(record)), encoding="utf-8")


def sql(statement: str, *values: str) -> None:
    with closing(sqlite3.connect("records.db", isolation_level=None)) as database:
        database.execute(statement, values)


def show(node: Node, record: Record) -> Output:
    return node.dela("show", f"urn:uuid:{record.identifier}", "--json")


def bounds(geometry: str) -> tuple[float, ...]:
    numbers = [float(number) for number in re.findall(r"-?[\d.]+", geometry)]
    return min(numbers[::2]), min(numbers[1::2]), max(numbers[::2]), max(numbers[1::2])


def differences(node: Node, record: Record) -> list[str]:
    """Compares the node's dataset with the record."""
    dataset = show(node, record).json()["resource"]
    distributions = dataset["distribution"]
    names = [name["text"] for agent in dataset["publisher"] for name in agent["name"]]
    fields = {
        "title": ([title["text"] for title in dataset["title"]], [record.title]),
        "publisher": (names, [record.owner]),
        "extent": ([bounds(geometry) for geometry in dataset["geometry"]], [record.box]),
        "links": ([entry["access_url"] for entry in distributions], [[record.url]]),
        "licence": (
            ["/by/4.0" in str(entry["license"]) for entry in distributions if entry.get("license")],
            [True] if record.terms == "CC BY 4.0" else [],
        ),
    }
    return [
        f"{record.title}: {name} is {found}, expected {expected}"
        for name, (found, expected) in fields.items()
        if found != expected
    ]


def check_imports(trial: Trial, node: Node, server: str) -> None:
    path = f"records/{RECORDS[0].identifier}.xml"
    trial.succeeds("a record is read from a file", node.dela("import", path, "--dry-run"))
    output = node.dela("import", f"{server}/csw?dela-owner=nobody", "--dry-run")
    trial.fails("an unknown owner lists the owners", OWNERS[0], output)
    output = node.dela("import", f"{server}/?dela-owner=havsviks%20kommun", "--dry-run", "--json")
    owned = sum(record.owner == OWNERS[0] for record in RECORDS)
    trial.check("the owner filter selects records", output.json()["datasets"] == owned, output)


def source(node: Node, url: str) -> Any:
    return node.dela("sources", "show", url, "--json").json()


def check_harvest(trial: Trial, node: Node, peer: Node, url: str) -> None:
    def has_run() -> bool:
        state = source(node, url)
        return bool(state.get("attempted_at")) and not state.get("running_since")

    require(node.dela("sources", "add", url, "--grace", "0h"))
    trial.wait_for("the first harvest", has_run)
    state = source(node, url)
    trial.check(
        f"all {RECORD_COUNT} records are harvested", state["records"] == RECORD_COUNT, state
    )
    trial.wait_for("replication", lambda: all(show(peer, record).code == 0 for record in RECORDS))
    wrong = [difference for record in RECORDS for difference in differences(peer, record)]
    trial.check("a peer has each title, publisher, extent, link and licence", not wrong, wrong)
    trial.eventually(
        "a search on the peer finds the records",
        lambda: "Påhittad sjökarta" in peer.dela("search", "sjökarta").stdout,
    )


def check_withdrawals(trial: Trial, node: Node, url: str) -> None:
    def harvest(what: str, withdrawn: int, left: int) -> Output:
        # A dataset is withdrawn only after it has been missing from several harvests.
        outputs = [node.dela("sources", "run", url, "--json") for _ in range(3)]
        total = sum(output.json()["run"].get("withdrawn", 0) for output in outputs)
        found = (total, source(node, url)["records"])
        trial.check(what, found == (withdrawn, left), f"withdrawn and left: {found}; {outputs[-1]}")
        return outputs[-1]

    identifier = RECORDS[6].identifier
    sql("update records set xml = '<broken' where identifier = ?", identifier)
    output = harvest("a broken record withdraws nothing", 0, RECORD_COUNT)
    trial.check("a broken record gives a warning", output.matches("source-incomplete"), output)

    sql("delete from records where identifier = ?", identifier)
    harvest("removing a record withdraws one dataset", 1, RECORD_COUNT - 1)

    Path("stop").touch()
    output = harvest("a server that stops halfway withdraws nothing", 0, RECORD_COUNT - 1)
    stopped = trial.processes["pycsw"].poll() == 0
    trial.check("a stopped server fails the harvest", stopped and output.code != 0, output)


def checks(trial: Trial) -> None:
    write_records()
    port = free_port()
    trial.start("pycsw", sys.executable, SCRIPTS / "try_csw_server.py", str(port))
    node, peer = Node(trial, "Havsvik"), Node(trial, "Tallmark")
    node.configure('source_networks = ["127.0.0.1"]')
    node.start("--federation", "try-csw")
    peer.configure("")
    peer.start("--federation", "try-csw", "--peer", node.address)
    trial.wait_for("pycsw", Path("ready").exists)

    server = f"http://127.0.0.1:{port}"
    check_imports(trial, node, server)
    check_harvest(trial, node, peer, f"{server}/csw")
    check_withdrawals(trial, node, f"{server}/csw")


if __name__ == "__main__":
    main(checks)
