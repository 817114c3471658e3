"""Harvests ISO 19139 records from pycsw. scripts/try-csw runs these tests."""

import re
import sqlite3
import sys
from contextlib import closing
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

import pytest
from trial import (
    HERE,
    Node,
    Output,
    free_port,
    require,
    require_failure,
)

OWNERS = ("Havsviks kommun", "Tallmarks län", "Is- och farledsverket")

# Three pages of ten records, the last one partly filled.
RECORD_COUNT = 25


@dataclass
class Record:
    """The values for csw_record.xml."""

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
    template = (HERE / "csw_record.xml").read_text(encoding="utf-8")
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


def source(node: Node, url: str) -> Any:
    return node.dela("sources", "show", url, "--json").json()


@pytest.fixture
def server(trial):
    write_records()
    port = free_port()
    trial.start("pycsw", sys.executable, HERE / "csw_server.py", str(port))
    trial.wait_for("pycsw", Path("ready").exists)
    return f"http://127.0.0.1:{port}"


@pytest.fixture
def node(trial):
    node = Node(trial, "Havsvik")
    node.configure('source_networks = ["127.0.0.1"]')
    node.start("--federation", "try-csw")
    return node


@pytest.fixture
def url(trial, node, server):
    """The URL of a source that the node has harvested once."""
    url = f"{server}/csw"

    def has_run() -> bool:
        state = source(node, url)
        return bool(state.get("attempted_at")) and not state.get("running_since")

    require(node.dela("sources", "add", url, "--grace", "0h"))
    trial.wait_for("the first harvest", has_run)
    assert source(node, url)["records"] == RECORD_COUNT
    return url


def test_a_record_is_read_from_a_file(node):
    write_records()
    require(node.dela("import", f"records/{RECORDS[0].identifier}.xml", "--dry-run"))


def test_an_unknown_owner_lists_the_owners(node, server):
    require_failure(node.dela("import", f"{server}/csw?dela-owner=nobody", "--dry-run"), OWNERS[0])


def test_the_owner_filter_selects_records(node, server):
    output = node.dela("import", f"{server}/?dela-owner=havsviks%20kommun", "--dry-run", "--json")
    owned = sum(record.owner == OWNERS[0] for record in RECORDS)
    assert output.json()["datasets"] == owned


@pytest.mark.usefixtures("url")
def test_every_record_reaches_a_peer_intact(trial, node):
    peer = Node(trial, "Tallmark")
    peer.configure("")
    peer.start("--federation", "try-csw", "--peer", node.address)
    trial.wait_for("replication", lambda: all(show(peer, record).code == 0 for record in RECORDS))
    wrong = [difference for record in RECORDS for difference in differences(peer, record)]
    assert not wrong
    trial.wait_for(
        "a search on the peer finds the records",
        lambda: "Påhittad sjökarta" in peer.dela("search", "sjökarta").stdout,
    )


def harvest(node: Node, url: str, withdrawn: int) -> Output:
    # A dataset is withdrawn only after it has been missing from several harvests.
    outputs = [node.dela("sources", "run", url, "--json") for _ in range(3)]
    assert sum(output.json()["run"].get("withdrawn", 0) for output in outputs) == withdrawn
    assert source(node, url)["records"] == RECORD_COUNT - withdrawn
    return outputs[-1]


def test_a_broken_record_is_withdrawn_only_when_it_is_removed(node, url):
    identifier = RECORDS[6].identifier
    sql("update records set xml = '<broken' where identifier = ?", identifier)
    assert harvest(node, url, withdrawn=0).matches("source-incomplete")
    sql("delete from records where identifier = ?", identifier)
    harvest(node, url, withdrawn=1)


def test_a_server_that_stops_halfway_withdraws_nothing(trial, node, url):
    Path("stop").touch()
    assert harvest(node, url, withdrawn=0).code != 0
    assert trial.processes["pycsw"].poll() == 0
