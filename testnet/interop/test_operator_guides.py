"""Follows the guides to backups, upgrades and removals twice, as an operator does over time."""

import time
from pathlib import Path

import pytest
from guides import Server, read_guide
from trial import require


@pytest.fixture
def server(trial):
    return Server(trial)


def rounds(server):
    """Counts two rounds. They begin in different seconds, because copies are named by the time."""
    yield 1
    ended = int(time.time())
    server.trial.wait_for("the next second", lambda: int(time.time()) > ended)
    yield 2


def test_backing_up_restoring_and_moving(server):
    back_up, restore, resume, move = read_guide("back-up").values()
    server.words["BACKUP.tar"] = lambda: max(server.root.glob("var/backups/dela/*")).name
    token = require(server.type("dela token add nightly --role publish")).stdout.strip()

    def is_healthy_for_token():
        return server.type(f"DELA_TOKEN={token} dela doctor").code == 0

    for number in rounds(server):
        dataset = server.publish(f"Grants {number}")
        server.follow(back_up)
        require(server.type(f"dela put --remove grants.csv --dataset {dataset}"))
        server.follow(restore)
        assert server.has_rows(dataset) and not is_healthy_for_token()
        server.follow(resume, move)
        assert server.has_rows(dataset) and is_healthy_for_token()


def test_going_back_undoes_only_the_latest_upgrade(server):
    upgrade, delete_copy, go_back = read_guide("upgrade").values()
    require(server.type("touch dela_1.deb && sha256sum dela_1.deb >SHA256SUMS"))

    for number in rounds(server):
        before = server.publish(f"Before {number}")
        server.follow(upgrade)
        after = server.publish(f"After {number}")
        server.follow(go_back)
        assert server.has_rows(before) and not server.has_rows(after)
        # This copy is forgotten.
        server.follow(upgrade)

    server.follow(delete_copy)
    assert not list(server.root.glob("var/lib/dela.before*"))


def test_taking_something_down(server):
    remove, withdraw, erase = read_guide("take-something-down").values()
    dataset = server.words["DATASET_ID"] = server.publish("Club grants")

    for number in rounds(server):
        server.follow(remove, withdraw)
        assert server.has_rows(dataset)
        server.follow(erase)
        assert not server.has_rows(dataset)
        assert not server.type("dela trash").matches("grants.csv")

        with Path("grants.csv").open("a") as file:
            file.write(f"Klubb {number};Sport;100,00\n")
        require(server.type(f"dela put grants.csv --dataset {dataset}"))
