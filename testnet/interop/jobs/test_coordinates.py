"""Compares converted coordinates with pyproj."""

import io
import json
from pathlib import Path

import pyproj
import pytest
import shapely
from publisher import Publisher, as_csv
from pyarrow import parquet
from trial import require

RT90 = [*range(3019, 3025), 4124]
SYSTEMS = [*range(3006, 3019), *RT90, *range(25828, 25838), *range(3040, 3050), *range(3873, 3886)]
SYSTEMS += [*range(32626, 32637), 3067, 3857]


distance = pyproj.Geod(ellps="WGS84").inv


@pytest.fixture(scope="module")
def node(module_trial):
    return Publisher(module_trial, "coordinates")


def sample_points(code):
    """Returns five longitudes and latitudes in the area of a coordinate system."""
    west, south, east, north = pyproj.CRS(code).area_of_use.bounds
    shares = [(0.1, 0.1), (0.9, 0.1), (0.45, 0.55), (0.1, 0.9), (0.9, 0.9)]
    return [(west + (east - west) * across, south + (north - south) * up) for across, up in shares]


@pytest.fixture(scope="module")
def dataset(node):
    rows = []
    for code in SYSTEMS:
        project = pyproj.Transformer.from_crs(4326, code, always_xy=True).transform
        for point in sample_points(code):
            x, y = project(*point)
            rows.append({"epsg": code, "geom": f"SRID={code};POINT({x} {y})"})
    Path("points.csv").write_text(as_csv(rows))
    require(node.dela("put", "points.csv", "--dataset", dataset := node.dataset()))
    return dataset


@pytest.fixture(scope="module")
def points(node, dataset):
    features = node.api(f"datasets/{dataset}/rows?_format=geojson")["features"]
    return [(found["geometry"] or {}).get("coordinates", [0, 0]) for found in features]


def test_every_system_agrees_with_pyproj(points):
    expected = [(code, point) for code in SYSTEMS for point in sample_points(code)]
    for found, (code, point) in zip(points, expected, strict=True):
        metres_max = 3 if code in RT90 else 1
        assert distance(*found, *point)[2] <= metres_max, f"EPSG:{code}"


def test_geoparquet_has_the_same_points(node, dataset, points):
    file = node.request(f"/api/v1/datasets/{dataset}/rows?_format=parquet").read()
    table = parquet.read_table(io.BytesIO(file))
    column = table[json.loads(table.schema.metadata[b"geo"])["primary_column"]]
    shapes = shapely.from_wkb(column.to_pylist())
    metres = max(distance(it.x, it.y, *point)[2] for it, point in zip(shapes, points, strict=True))
    assert metres < 0.1


@pytest.mark.parametrize("upload", ["zone.csv --schema zone.json", "esri.json"])
def test_a_declared_system_decides(node, upload):
    Path("zone.csv").write_text("namn,geom\nSlottet,POINT(153984.71 6579432.51)\n")
    fields = [{"name": "namn"}, {"name": "geom", "dela:crs": "SWEREF 99 18 00"}]
    Path("zone.json").write_text(json.dumps({"fields": fields}))
    esri = {"attributes": {"namn": "Slottet"}, "geometry": {"x": 153984.71, "y": 6579432.51}}
    Path("esri.json").write_text(
        json.dumps({"spatialReference": {"wkid": 3011}, "features": [esri]})
    )
    require(node.dela("put", *upload.split(), "--dataset", dataset := node.dataset()))
    shape = node.api(f"datasets/{dataset}/rows?_format=geojson")["features"][0]["geometry"]
    assert distance(*shape["coordinates"], 18.07, 59.33)[2] < 1
