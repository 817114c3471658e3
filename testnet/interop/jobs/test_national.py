"""Validates the export for the national portal."""

import json
import re
from pathlib import Path

import pyshacl
import pytest
import rdflib
from mocks import serve
from publisher import ROWS, Job, Publisher, as_csv
from trial import HERE, require


def set_up(node: Publisher, number: str = "412000-1070") -> None:
    """Submits the setup form."""
    origin, form = f"http://127.0.0.1:{node.port}", "application/x-www-form-urlencoded"
    signed = node.request("/share/sign-in", f"token={node.token}", Origin=origin, Content_Type=form)
    cookie = signed.headers["Set-Cookie"].split(";")[0]
    page = node.request("/share/setup", Cookie=cookie).read().decode()
    fields = {"secret": re.findall('name="secret" value="([^"]+)', page)[0], "name": node.name}
    fields |= {"number": number, "email": "data@provby.example"}
    fields |= {"kind": "LocalAuthority", "licence": "CC0-1.0"}
    part = '--X\r\nContent-Disposition: form-data; name="{}"\r\n\r\n{}\r\n'
    body = "".join(part.format(*it) for it in fields.items()) + "--X--\r\n"
    form = "multipart/form-data; boundary=X"
    node.request("/share/setup", body, Cookie=cookie, Origin=origin, Content_Type=form)


def start_with_one_upload(trial):
    node = Publisher(trial, "Provby kommun")
    Path("bad.csv").write_text(as_csv(ROWS[:9]))
    require(node.dela("put", "bad.csv", "--new", "--description", "Prov@sv", "--licence", "CC0"))
    return node


def test_missing_agency_details_are_a_problem_once_it_chooses_to_deliver(trial):
    node = start_with_one_upload(trial)
    assert not node.problems("export")
    set_up(node, number="")
    assert len(node.problems("export")) == 1


@pytest.fixture(scope="module")
def node(module_trial):
    """A node with datasets from an upload, a job, ISO 19139, CKAN and a spreadsheet."""
    node = start_with_one_upload(module_trial)
    url = "https://provby.example/plan.csv"
    set_up(node)
    Job(node, serve(lambda *_: (200, ROWS[:9])), file="bad.json")
    iso = {"identifier": "plan", "title": "Planer", "owner": node.name, "terms": "", "url": url}
    package = {"id": "p1", "name": "skolor", "title": "Skolor", "notes": "Ett prov."}
    parts = {
        "organization": {"id": "o1", "title": node.name},
        "resources": [{"id": "r", "url": url}],
    }
    for name, text in {
        "iso.xml": (HERE / "csw_record.xml").read_text().format(**iso, box=[18, 59, 19, 60]),
        "ckan.json": json.dumps({"success": True, "result": {**package, **parts}}),
        "hvd.csv": "Titel;Beskrivning;Licens;Värdefull datamängd\nBefolkning;Prov;CC0;Statistik\n",
    }.items():
        Path(name).write_text(text)
        require(node.dela("import", name, "--add-only"))
    module_trial.wait_for("the index", lambda: node.api("datasets?q=befolkning")["datasets"])
    valuable = node.api("datasets?q=befolkning")["datasets"][0]
    require(node.dela("put", "bad.csv", "--dataset", valuable["id"]))
    return node


def exported(node, query=""):
    return rdflib.Graph().parse(data=node.request(f"/datasets/dcat{query}").read(), format="xml")


def test_the_export_is_valid_dcat_ap_se(node):
    Path("export.rdf").write_bytes(node.request("/datasets/dcat").read())
    require(node.dela("check", "export.rdf"))
    assert not node.problems("export")


def test_there_is_one_publisher(node):
    publishers = set(map(str, exported(node).objects(None, rdflib.DCTERMS.publisher)))
    assert publishers == {"http://dataportal.se/organisation/SE4120001070"}


def test_there_are_five_datasets_and_an_api_for_each_table(node):
    graph = exported(node)
    assert len(set(graph.subjects(rdflib.RDF.type, rdflib.DCAT.Dataset))) == 5
    assert len(set(graph.subjects(rdflib.RDF.type, rdflib.DCAT.DataService))) == 3


def validate(graph, shapes):
    conforms, _, report = pyshacl.validate(graph, shacl_graph=str(shapes))
    assert conforms, report


def test_the_export_conforms_to_dcat_ap(node, corpus):
    # DCAT-AP-SE writes a format as text, which the European shapes forbid.
    validate(exported(node, "?profile=dcat-ap"), corpus / "rules/dcat-ap-3.0.1-shapes.ttl")


def test_a_high_value_dataset_conforms_to_its_shapes(node, corpus):
    graph = exported(node, "?profile=dcat-ap")
    valuable = rdflib.URIRef(node.api("datasets?q=befolkning")["datasets"][0]["iri"])
    # These shapes apply to every dataset in a graph, so the ordinary ones lose their classes.
    for dataset in set(graph.subjects(rdflib.RDF.type, rdflib.DCAT.Dataset)) - {valuable}:
        services = graph.subjects(rdflib.DCAT.servesDataset, dataset)
        for part in [dataset, *services, *graph.objects(dataset, rdflib.DCAT.distribution)]:
            graph.remove((part, rdflib.RDF.type, None)).remove((None, None, part))
    validate(graph, corpus / "rules/dcat-ap-hvd-3.0.0-shapes.ttl")
