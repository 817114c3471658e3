"""Reads a node as CKAN's harvesters do, with CKAN's own code.

Every dataset that the node's API lists must come out of ckanext-dcat's parser with one
of its titles, all of its distributions, and the licence of each. Of the harvester of
CKAN sites (ckanext-harvest, with `"remote_groups": "create"`) it is written down here how
it finds a package's groups; whether they can be made, CKAN's own validators say. Its
database and its search are not needed.
"""

import json
import sys
import urllib.parse
import urllib.request

from ckan.lib.navl.dictization_functions import Invalid
from ckan.logic.validators import name_validator, uuid_validator
from ckanext.dcat.processors import RDFParser

FORMS = {"/catalog.rdf": "xml", "/catalog.ttl": "turtle"}
# No node of the tests has more pages; a circle has no end.
PAGES_MAX = 100


def fetch(address: str) -> bytes:
    """What is at an address."""
    with urllib.request.urlopen(address, timeout=60) as answer:
        return answer.read()


def listed(node: str) -> dict[str, dict]:
    """Every dataset by its IRI, as the node's API describes it."""
    found, after = {}, ""
    while after is not None:
        query = urllib.parse.urlencode({"kind": "dataset", "limit": 100} | ({"after": after} if after else {}))
        page = json.loads(fetch(f"{node}/api/v1/datasets?{query}"))
        for dataset in page["datasets"]:
            found[dataset["iri"]] = json.loads(fetch(f"{node}/api/v1/datasets/{dataset['id']}"))
        after = page.get("next")
    return found


def harvested(node: str, path: str, form: str) -> dict[str, dict]:
    """Every package by the IRI of its dataset, as the parser makes them."""
    packages, address = {}, node + path
    for _ in range(PAGES_MAX):
        parser = RDFParser(profiles=["euro_dcat_ap_3"])
        parser.parse(fetch(address), form)
        for package in parser.datasets():
            extras = {extra["key"]: extra["value"] for extra in package["extras"]}
            packages[extras["uri"]] = package
        address = parser.next_page()
        if not address:
            return packages
    sys.exit(f"interop: {node}{path} has no last page")


def problems(dataset: dict, package: dict) -> list[str]:
    """What a package lacks of its dataset."""
    found = []
    titles = [title["text"] for title in dataset["title"]]
    if package.get("title") not in titles:
        found.append(f"its title is {package.get('title')!r}, where it has {titles}")
    licences = {one["iri"]: one.get("license", []) for one in dataset["resource"]["distribution"]
                if one.get("iri")}
    resources = {one["uri"]: one for one in package["resources"] if one.get("uri")}
    # What the agency shares over the federation is a distribution too.
    count = len(dataset["resource"]["distribution"]) + len(dataset.get("files", []))
    if len(package["resources"]) != count:
        found.append(f"{len(package['resources'])} resources of {count} distributions")
    for iri, wanted in licences.items():
        if iri not in resources:
            found.append(f"its distribution {iri} is missing")
        elif wanted and resources[iri].get("license") not in wanted:
            found.append(f"the licence of {iri} is {resources[iri].get('license')!r}, "
                         f"where it has {wanted}")
        elif not resources[iri].get("url"):
            found.append(f"its distribution {iri} has no address")
    return found


def action(node: str, name: str, **arguments) -> dict:
    """What an action of CKAN's API answers."""
    address = f"{node}/api/3/action/{name}?{urllib.parse.urlencode(arguments)}"
    return json.loads(fetch(address))["result"]


def ungrouped(node: str) -> list[str]:
    """What keeps the groups of packages from being made as ckanext-harvest makes them."""
    found, made = [], {}
    packages = action(node, "package_search", rows=1000)["results"]
    for group in (group for package in packages for group in package["groups"]):
        if group["id"] in made:
            continue
        # It looks for the group by id and by name, and copies it from there by its id.
        copied = action(node, "group_show", id=group["id"])
        made[group["id"]] = copied["name"]
        try:
            uuid_validator(copied["id"])
            name_validator(copied["name"], {})
        except Invalid as error:
            found.append(f"the group {copied['name']} cannot be made: {error.error}")
        if action(node, "group_show", id=copied["name"])["id"] != group["id"]:
            found.append(f"the group {copied['name']} is another by its name")
    if len(made) != len(set(made.values())) or not made:
        found.append(f"groups have one id and one name each: {made}")
    print(f"interop: CKAN can make {len(made)} groups of {len(packages)} packages")
    return found
