"""Compares a node with rdflib and pySHACL on the real catalogues in DELA_CORPUS."""

import csv
from contextlib import closing

import interop_check
import interop_corpus
import interop_shapes
import pyshacl
import pytest
import rdflib
from trial import CORPUS

pytestmark = pytest.mark.skipif(not CORPUS, reason="set DELA_CORPUS to a folder of real catalogues")


def files_to_check():
    folders = ("swedish", "norwegian", "european", "malformed")
    paths = (path for folder in folders for path in (CORPUS / folder).rglob("*"))
    return sorted(str(path.relative_to(CORPUS)) for path in paths if path.is_file())


def well_formed_files():
    with open(CORPUS / "MANIFEST.tsv", encoding="utf-8") as manifest:
        return [
            (row["file"], row["format"])
            for row in csv.DictReader(manifest, delimiter="\t")
            if row["rdflib"] == "ok" and (row["datasets"] or "0") != "0"
        ]


@pytest.fixture
def shapes():
    path = CORPUS / "rules/dcat-ap-3.0.1-shapes.ttl"
    return str(path) if path.is_file() else pytest.skip(f"{path} is missing")


@pytest.fixture
def literals_as_written(monkeypatch):
    monkeypatch.setattr(rdflib, "NORMALIZE_LITERALS", False)


@pytest.fixture(scope="module")
def importer(module_trial, binaries):
    with closing(interop_corpus.Node(binaries / "dela", binaries / "delad")) as node:
        yield node


@pytest.mark.parametrize("file", files_to_check() if CORPUS else [])
def test_dela_check_finds_the_same_violations_as_pyshacl(binaries, node_url, shapes, file):
    path = CORPUS / file
    if path.stat().st_size > interop_check.BYTES_MAX:
        pytest.skip("pySHACL takes minutes for a file of this size")
    syntax, found = interop_check.ours(binaries / "dela", node_url, path)
    if syntax not in interop_check.FORMATS:
        pytest.skip("the node does not read this file as RDF")
    assert found == interop_check.theirs(str(path), interop_check.FORMATS[syntax], shapes)


@pytest.mark.usefixtures("trial", "literals_as_written")
@pytest.mark.parametrize(
    "file", ["digg-obligatoriskt.rdf", "digg-rekommenderat.rdf", "SCB-dcat-ap-2.xml"]
)
def test_an_export_conforms_to_dcat_ap(binaries, shapes, file):
    path = CORPUS / "swedish" / file
    graph = interop_shapes.exported(binaries / "dela", binaries / "delad", path)
    conforms, _, report = pyshacl.validate(graph, shacl_graph=rdflib.Graph().parse(shapes))
    assert conforms, report[:2000]


@pytest.mark.usefixtures("literals_as_written")
@pytest.mark.parametrize(("file", "form"), well_formed_files() if CORPUS else [])
def test_an_import_loses_nothing(importer, file, form):
    assert interop_corpus.check(importer, CORPUS / file, form)[:5] == []
