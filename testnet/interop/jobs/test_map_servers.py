"""Jobs against QGIS Server and an old pygeoapi, which take long to install."""

import json
import os
import socket
from pathlib import Path

import pytest
from publisher import ROWS, Job, Publisher, as_csv, feature, position
from test_pygeoapi import start_pygeoapi
from trial import free_port

DATED = [row | {"dag": f"2025-{row['nr'] % 12 + 1:02}-01"} for row in ROWS[:1250]]

PROJECT = """<qgis version="3.22.0"><layer-tree-group><layer-tree-layer id="bad_layer_one" name="bad"/>
</layer-tree-group><projectlayers><maplayer type="vector" geometry="Point"><id>bad_layer_one</id>
<datasource>{data}</datasource><layername>bad</layername><provider>ogr</provider>
<srs><spatialrefsys><authid>EPSG:4326</authid></spatialrefsys></srs></maplayer></projectlayers>
<properties><WFSLayers type="QStringList"><value>bad_layer_one</value></WFSLayers></properties></qgis>"""


def check_whole(job):
    assert job.state() == "published", job.node.api(f"jobs/{job.id}")
    rows = [(int(row["nr"]), row["dag"]) for row in map(json.loads, job.download("jsonl"))]
    assert rows == [(row["nr"], row["dag"]) for row in DATED]
    features = json.load(job.download("geojson"))["features"]
    points = [[round(n, 6) for n in found["geometry"]["coordinates"]] for found in features]
    assert points == list(map(position, DATED))


@pytest.fixture(scope="module")
def qgis(module_trial):
    data, port = Path("bad.geojson").resolve(), free_port()
    data.write_text(json.dumps({"type": "FeatureCollection", "features": [*map(feature, DATED)]}))
    Path("bad.qgs").write_text(PROJECT.format(data=data))
    command = ["qgis_mapserver", "-p", str(Path("bad.qgs").resolve()), f"127.0.0.1:{port}"]
    module_trial.start("qgis", *command, QT_QPA_PLATFORM="offscreen")
    module_trial.wait_for("QGIS", lambda: socket.socket().connect_ex(("127.0.0.1", port)) == 0)
    return f"http://127.0.0.1:{port}"


@pytest.mark.parametrize(
    "path",
    [
        "/?SERVICE=WFS&VERSION=1.1.0&REQUEST=GetFeature&TYPENAME=bad",
        "/?SERVICE=WFS&VERSION=1.0.0&REQUEST=GetFeature&TYPENAME=bad",
        "/?SERVICE=WFS&REQUEST=GetFeature&TYPENAME=bad&OUTPUTFORMAT=application/json",
        "/wfs3/collections/bad/items",
    ],
)
def test_qgis_server_delivers_the_whole_layer(trial, qgis, path):
    check_whole(Job(Publisher(trial, "qgis-node"), qgis + path))


def test_a_pygeoapi_without_links_and_totals_delivers_the_whole_table(trial):
    Path("bad.csv").write_text(
        as_csv([row | dict(zip("xy", position(row))) | {"id": row["nr"]} for row in DATED])
    )
    provider = {"name": "CSV", "data": "bad.csv", "geometry": {"x_field": "x", "y_field": "y"}}
    url = start_pygeoapi(trial, provider, os.environ["OLD_PYGEOAPI_PYTHON"])
    check_whole(Job(Publisher(trial, "old-pygeoapi"), f"{url}/collections/bad/items"))
