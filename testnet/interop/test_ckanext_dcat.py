"""Reads a node with the parser of ckanext-dcat and with CKAN's validators."""

import pytest

pytest.importorskip("ckan", reason="run scripts/interop --full")

import interop_dcat


def test_ckan_can_create_the_groups(node_url):
    assert interop_dcat.ungrouped(node_url) == []


@pytest.mark.parametrize(("path", "form"), list(interop_dcat.FORMS.items()))
def test_every_dataset_keeps_its_title_distributions_and_licences(node_url, path, form):
    datasets = interop_dcat.listed(node_url)
    assert any(dataset["resource"]["distribution"] for dataset in datasets.values())
    packages = interop_dcat.harvested(node_url, path, form)
    assert packages.keys() == datasets.keys()
    for iri, dataset in datasets.items():
        assert interop_dcat.problems(dataset, packages[iri]) == [], iri
