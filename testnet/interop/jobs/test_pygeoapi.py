"""A job against OGC API Features, served by pygeoapi."""

import json
import socket
import sys
from pathlib import Path

from publisher import ROWS, Job, Publisher, feature
from trial import free_port


def start_pygeoapi(trial, provider, python=sys.executable):
    """Serves the collection `bad`, and returns the server's URL."""
    port = free_port()
    url = f"http://127.0.0.1:{port}"
    provider = provider | {"type": "feature", "id_field": "id"}
    limits = {"limit": 10, "limits": {"default_items": 10, "max_items": 1000}}
    config = {
        "server": {"url": url, "language": "en-US", "encoding": "utf-8", **limits},
        "logging": {"level": "ERROR"},
        "resources": {
            "bad": {"type": "collection", "title": "Bad", "extents": {}, "providers": [provider]}
        },
    }
    Path("geo.yml").write_text(json.dumps(config))
    Path("openapi.yml").write_text("openapi: 3.0.2")
    start = f"from pygeoapi.flask_app import APP; APP.run('127.0.0.1', {port})"
    trial.start(
        "pygeoapi",
        python,
        "-c",
        start,
        PYGEOAPI_CONFIG="geo.yml",
        PYGEOAPI_OPENAPI="openapi.yml",
    )
    trial.wait_for("pygeoapi", lambda: socket.socket().connect_ex(("127.0.0.1", port)) == 0)
    return url


def test_every_feature_is_published(trial):
    collection = {"type": "FeatureCollection", "features": list(map(feature, ROWS))}
    Path("bad.geojson").write_text(json.dumps(collection))
    url = start_pygeoapi(trial, {"name": "GeoJSON", "data": "bad.geojson"})
    node = Publisher(trial, "features")
    Job(node, f"{url}/collections/bad/items?f=csv").check_whole(has_points=True)
