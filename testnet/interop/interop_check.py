"""Compares what `dela check --profile dcat-ap` finds with what pySHACL finds by the
shapes the EU publishes, over real catalogues.

For each file the two must break the same rules. How often is not compared: a node
lists at most a thousand findings, and one that stands in several entries once for each.
"""

import json
import subprocess

import rdflib
from pyshacl import validate

SH = rdflib.Namespace("http://www.w3.org/ns/shacl#")
PREFIXES = {
    "adms": "http://www.w3.org/ns/adms#",
    "dcat": "http://www.w3.org/ns/dcat#",
    "dcatap": "http://data.europa.eu/r5r/",
    "dcterms": "http://purl.org/dc/terms/",
    "foaf": "http://xmlns.com/foaf/0.1/",
    "locn": "http://www.w3.org/ns/locn#",
    "skos": "http://www.w3.org/2004/02/skos/core#",
    "spdx": "http://spdx.org/rdf/terms#",
}
FORMATS = {"turtle": "turtle", "rdf-xml": "xml", "json-ld": "json-ld", "trig": "trig"}
# The largest take pySHACL minutes, and have no rule of their own.
BYTES_MAX = 6_000_000


def ours(dela, node, file):
    command = [dela, "--node", node, "--json", "check", "--profile", "dcat-ap", file]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if not done.stdout:
        return None, None
    report = json.loads(done.stdout)
    found = [finding for finding in report["findings"] if finding["severity"] == "error"]
    rules = {finding["rule"] for finding in found if finding["rule"].startswith("dcat-ap-")}
    return report["format"], rules


def theirs(file, syntax, shapes):
    graph = rdflib.Graph()
    if syntax == "trig":
        quads = rdflib.Dataset()
        quads.parse(file, format=syntax)
        for subject, predicate, value, _ in quads.quads((None, None, None, None)):
            graph.add((subject, predicate, value))
    else:
        graph.parse(file, format=syntax)
    _, results, _ = validate(graph, shacl_graph=shapes)
    offered = reached(graph)
    rules = set()
    for result in results.objects(None, SH.result):
        # A node carries, and judges, what somebody is led to from an entry.
        if results.value(result, SH.focusNode) not in offered:
            continue
        # That a series has members cannot be judged from one description.
        if results.value(result, SH.resultSeverity) == SH.Violation:
            rules.add(rule(str(results.value(result, SH.resultPath))))
    return rules


def reached(graph):
    """Returns the entries of a catalogue, their records, and all that they lead to."""
    dcat = rdflib.Namespace("http://www.w3.org/ns/dcat#")
    classes = [dcat.Dataset, dcat.DataService, dcat.DatasetSeries, dcat.Catalog]
    classes.append(dcat.CatalogRecord)
    found = {one for kind in classes for one in graph.subjects(rdflib.RDF.type, kind)}
    ahead = list(found)
    while ahead:
        new = set(graph.objects(ahead.pop())) - found
        found |= new
        ahead.extend(new)
    return found


def rule(path):
    for prefix, namespace in PREFIXES.items():
        if path.startswith(namespace):
            return f"dcat-ap-{prefix}-{path[len(namespace):]}"
    return f"dcat-ap-{path.rsplit('/', 1)[-1].rsplit('#', 1)[-1]}"
