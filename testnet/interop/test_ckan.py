"""Reads a node with CKAN's clients and with feedparser."""

import interop_ckan
import pytest


@pytest.fixture(scope="module")
def package_names(node_url):
    names = interop_ckan.ask(node_url, "/api/3/action/package_list")["result"]
    assert names
    return names


def test_ckanapi_searches_dumps_and_understands_errors(node_url):
    interop_ckan.check_ckanapi(node_url)


def test_a_harvester_pages_and_finds_changes(node_url, package_names):
    interop_ckan.check_harvester(node_url, package_names)


def test_every_package_fits_the_schema_of_udata(node_url, package_names):
    interop_ckan.check_udata(node_url, package_names)


def test_the_requests_of_qgis_and_ckanr(node_url):
    interop_ckan.check_qgis(node_url)


def test_feedparser_reads_every_kind_of_feed(node_url):
    interop_ckan.check_feeds(node_url)
