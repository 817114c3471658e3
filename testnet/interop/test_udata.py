"""Harvests a node with udata's DCAT backend."""

import pytest

pytest.importorskip("udata", reason="run scripts/interop --full")

import interop_udata


def test_udata_accepts_every_dataset_and_service(node_url):
    assert interop_udata.main(node_url) == 0
