"""Compares coordinates with pyproj, and validates the export for the national portal."""

import io
import json
import os
import re
from importlib import import_module
from pathlib import Path

from trial import SCRIPTS, Trial, require
from try_jobs_mocks import serve
from try_jobs_node import ROWS, Job, Publisher, as_csv

CORPUS = os.environ.get("DELA_CORPUS") and Path(os.environ["DELA_CORPUS"]).resolve()

RT90 = [*range(3019, 3025), 4124]
SYSTEMS = [*range(3006, 3019), *RT90, *range(25828, 25838), *range(3040, 3050), *range(3873, 3886)]
SYSTEMS += [*range(32626, 32637), 3067, 3857]


def coordinates(trial: Trial) -> None:
    pyproj, node = import_module("pyproj"), Publisher(trial, "coordinates")
    rows, expected = [], []
    for code in SYSTEMS:
        west, south, east, north = pyproj.CRS(code).area_of_use.bounds
        project = pyproj.Transformer.from_crs(4326, code, always_xy=True).transform
        for across, up in [(0.1, 0.1), (0.9, 0.1), (0.45, 0.55), (0.1, 0.9), (0.9, 0.9)]:
            point = (west + (east - west) * across, south + (north - south) * up)
            rows.append(
                {"epsg": code, "geom": "SRID={};POINT({} {})".format(code, *project(*point))}
            )
            expected.append((code, point))
    Path("points.csv").write_text(as_csv(rows))
    require(node.dela("put", "points.csv", "--dataset", dataset := node.dataset()))
    features = node.api(f"datasets/{dataset}/rows?_format=geojson")["features"]
    points = [(it["geometry"] or {}).get("coordinates", [0, 0]) for it in features]
    distance = pyproj.Geod(ellps="WGS84").inv
    errors = [
        (distance(*got, *true)[2], code) for got, (code, true) in zip(points, expected, strict=True)
    ]
    for is_rt90, limit in [(False, 1), (True, 3)]:
        metres, code = max(it for it in errors if (it[1] in RT90) == is_rt90)
        trial.check(
            f"within {limit} m of pyproj: at worst {metres:.2f} m, in {code}", metres <= limit
        )

    file = node.request(f"/api/v1/datasets/{dataset}/rows?_format=parquet").read()
    table = import_module("pyarrow.parquet").read_table(io.BytesIO(file))
    column = table[json.loads(table.schema.metadata[b"geo"])["primary_column"]]
    shapes = import_module("shapely").from_wkb(column.to_pylist())
    metres = max(distance(it.x, it.y, *point)[2] for it, point in zip(shapes, points, strict=True))
    trial.check("GeoParquet has the same points", metres < 0.1, metres)

    Path("zone.csv").write_text("namn,geom\nSlottet,POINT(153984.71 6579432.51)\n")
    fields = [{"name": "namn"}, {"name": "geom", "dela:crs": "SWEREF 99 18 00"}]
    Path("zone.json").write_text(json.dumps({"fields": fields}))
    esri = {"attributes": {"namn": "Slottet"}, "geometry": {"x": 153984.71, "y": 6579432.51}}
    Path("esri.json").write_text(
        json.dumps({"spatialReference": {"wkid": 3011}, "features": [esri]})
    )
    for upload in [["zone.csv", "--schema", "zone.json"], ["esri.json"]]:
        require(node.dela("put", *upload, "--dataset", dataset := node.dataset()))
        shape = node.api(f"datasets/{dataset}/rows?_format=geojson")["features"][0]["geometry"]
        trial.check(
            f"the system in {upload[-1]} decides",
            distance(*shape["coordinates"], 18.07, 59.33)[2] < 1,
        )


def set_up(node: Publisher) -> None:
    """Submits the setup form."""
    origin, form = f"http://127.0.0.1:{node.port}", "application/x-www-form-urlencoded"
    signed = node.request("/share/sign-in", f"token={node.token}", Origin=origin, Content_Type=form)
    cookie = signed.headers["Set-Cookie"].split(";")[0]
    page = node.request("/share/setup", Cookie=cookie).read().decode()
    fields = {"secret": re.findall('name="secret" value="([^"]+)', page)[0], "name": node.name}
    fields |= {"number": "412000-1070", "email": "data@provby.example"}
    fields |= {"kind": "LocalAuthority", "licence": "CC0-1.0"}
    part = '--X\r\nContent-Disposition: form-data; name="{}"\r\n\r\n{}\r\n'
    body = "".join(part.format(*it) for it in fields.items()) + "--X--\r\n"
    form = "multipart/form-data; boundary=X"
    node.request("/share/setup", body, Cookie=cookie, Origin=origin, Content_Type=form)


def national(trial: Trial) -> None:
    node, url = Publisher(trial, "Provby kommun"), "https://provby.example/plan.csv"
    Path("bad.csv").write_text(as_csv(ROWS[:9]))
    require(node.dela("put", "bad.csv", "--new", "--description", "Prov@sv", "--licence", "CC0"))
    trial.check("missing details are a problem", len(node.problems("export")) == 1)
    set_up(node)
    Job(node, serve(lambda *_: (200, ROWS[:9])), file="bad.json")
    iso = {"identifier": "plan", "title": "Planer", "owner": node.name, "terms": "", "url": url}
    package = {"id": "p1", "name": "skolor", "title": "Skolor", "notes": "Ett prov."}
    parts = {
        "organization": {"id": "o1", "title": node.name},
        "resources": [{"id": "r", "url": url}],
    }
    for name, text in {
        "iso.xml": (SCRIPTS / "try_csw_record.xml").read_text().format(**iso, box=[18, 59, 19, 60]),
        "ckan.json": json.dumps({"success": True, "result": {**package, **parts}}),
        "hvd.csv": "Titel;Beskrivning;Licens;Värdefull datamängd\nBefolkning;Prov;CC0;Statistik\n",
    }.items():
        Path(name).write_text(text)
        require(node.dela("import", name, "--add-only"))
    trial.wait_for("the index", lambda: node.api("datasets?q=befolkning")["datasets"])
    valuable = node.api("datasets?q=befolkning")["datasets"][0]
    require(node.dela("put", "bad.csv", "--dataset", valuable["id"]))

    Path("export.rdf").write_bytes(node.request("/datasets/dcat").read())
    trial.succeeds("the export is valid DCAT-AP-SE", node.dela("check", "export.rdf"))
    trial.check("and is no problem", not node.problems("export"), node.problems("export"))
    rdf = import_module("rdflib")
    graph = rdf.Graph().parse("export.rdf")
    publishers = set(map(str, graph.objects(None, rdf.DCTERMS.publisher)))
    trial.check(
        "one publisher",
        publishers == {"http://dataportal.se/organisation/SE4120001070"},
        publishers,
    )
    counts = [
        len(set(graph.subjects(rdf.RDF.type, rdf.DCAT[it]))) for it in ("Dataset", "DataService")
    ]
    trial.check("five datasets, and an API for each table", counts == [5, 3], counts)
    if not CORPUS:
        print("SKIP validation with pySHACL (set DELA_CORPUS)")
        return

    # DCAT-AP-SE writes a format as text, which the European shapes forbid.
    graph = rdf.Graph().parse(
        data=node.request("/datasets/dcat?profile=dcat-ap").read(), format="xml"
    )

    def validate(name: str) -> None:
        shapes = f"{CORPUS}/rules/{name}-shapes.ttl"
        conforms, _, report = import_module("pyshacl").validate(graph, shacl_graph=shapes)
        trial.check(f"the export conforms to {name}", conforms, report)

    validate("dcat-ap-3.0.1")
    # These shapes apply to every dataset in a graph, so the ordinary ones lose their classes.
    for dataset in set(graph.subjects(rdf.RDF.type, rdf.DCAT.Dataset)) - {
        rdf.URIRef(valuable["iri"])
    }:
        services = graph.subjects(rdf.DCAT.servesDataset, dataset)
        for part in [dataset, *services, *graph.objects(dataset, rdf.DCAT.distribution)]:
            graph.remove((part, rdf.RDF.type, None)).remove((None, None, part))
    validate("dcat-ap-hvd-3.0.0")
