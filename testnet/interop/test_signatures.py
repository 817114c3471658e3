"""Verifies signed records and votes with pycose."""

from pathlib import Path

import interop
from trial import Node, require, run


def test_a_record_verifies_at_another_node(binaries, node_url):
    dela = (binaries / "dela", "--node", node_url)
    found = require(run(*dela, "search", "kommun", "--json")).json()["datasets"]
    require(run(*dela, "export", found[0]["id"], "--proof", "-o", "proof.json"))
    interop.check_proof("proof.json")


def test_the_first_charter_and_its_vote_verify(trial):
    node = Node(trial, "Ensamby")
    node.configure("")
    node.start()
    Path("acts.json").write_text(require(node.dela("federation", "audit", "--signed")).stdout)
    interop.check_acts("acts.json")
