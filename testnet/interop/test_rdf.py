"""Reads a node's RDF with rdflib, pySHACL and the LDES client."""

import os
from pathlib import Path

import interop
import interop_rdf
import pytest
from trial import CORPUS, ROOT, TARGET, require, run


@pytest.mark.parametrize("index", [0, 1])
def test_an_exported_catalogue_equals_its_sample(binaries, federation, index):
    dela = (binaries / "dela", "--node", federation[index])
    require(run(*dela, "export", "--format", "turtle", "-o", f"{index}.ttl"))
    interop.check_catalogue(f"{index}.ttl", sorted(ROOT.glob("testnet/samples/*.ttl")))


def test_harvesters_page_through_the_index(node_url):
    interop_rdf.check_pages(node_url)


def test_the_catalogue_follows_the_rules_of_the_national_portal(node_url):
    interop_rdf.check_portal(node_url)


def test_the_feed_has_every_dataset(node_url):
    interop_rdf.check_feed(node_url)


def test_the_dcat_ap_profile_has_terms_instead_of_texts(node_url, monkeypatch):
    monkeypatch.delenv("DCAT_AP_SHAPES", raising=False)
    interop_rdf.check_shapes(node_url)


def test_the_dcat_ap_profile_conforms_to_its_shapes(node_url, monkeypatch, pytestconfig):
    shapes = CORPUS and CORPUS / "rules/dcat-ap-3.0.1-shapes.ttl"
    if named := os.environ.get("DCAT_AP_SHAPES"):
        shapes = pytestconfig.invocation_params.dir / named
    elif not (shapes and shapes.is_file()):
        pytest.skip("set DCAT_AP_SHAPES or DELA_CORPUS")
    monkeypatch.setenv("DCAT_AP_SHAPES", str(shapes))
    interop_rdf.check_shapes(node_url)


def test_ldes_client_copies_the_feed(node_url, pytestconfig):
    client = TARGET / "interop-npm/node_modules/.bin/ldes-client"
    if not (pytestconfig.getoption("full") and client.exists()):
        pytest.skip("run scripts/interop --full, with npm installed")
    Path("feed.nq").write_text(require(run(client, f"{node_url}/feed", "--no-shape")).stdout)
    interop_rdf.check_copy(node_url, "feed.nq")
