"""Mocks of paged APIs.

The mocks follow RowStore's DatasetResource.java, CKAN's datastore/logic/action.py, the ArcGIS REST
reference for a layer's query, and server-driven paging in OData 4.
"""

import json
import threading
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.parse import parse_qsl

from publisher import ROWS, feature, position

Query = dict[str, str]
Reply = tuple[int, Any]

PATHS = {
    "RowStore": "/rowstore/dataset/7c1e",
    "CKAN DataStore": "/api/3/action/datastore_search?resource_id=7c1e&limit=5",
    "ArcGIS": "/rest/services/Bad/FeatureServer/0",
    "ArcGIS without GeoJSON": "/rest/services/Bad/MapServer/0/query?where=1%3D1&f=json",
    "OData": "/odata/Bad",
}

METADATA = b"""<Edmx xmlns="http://docs.oasis-open.org/odata/ns/edmx" Version="4.0"><DataServices>
<Schema xmlns="http://docs.oasis-open.org/odata/ns/edm" Namespace="Provby"><EntityType Name="Bad">
<Key><PropertyRef Name="nr"/></Key><Property Name="nr" Type="Edm.Int32" Nullable="false"/>
<Property Name="plats" Type="Edm.String"/><Property Name="kod" Type="Edm.String"/>
<Property Name="djup" Type="Edm.Double"/></EntityType>
<EntityContainer Name="Data"><EntitySet Name="Bad" EntityType="Provby.Bad"/></EntityContainer>
</Schema></DataServices></Edmx>"""


def serve(respond: Callable[[str, str], Reply]) -> str:
    """Starts a server that calls `respond` with each path and query, and returns its URL."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            status, body = respond(*self.path.partition("?")[::2])
            body = body if isinstance(body, bytes) else json.dumps(body).encode()
            self.send_response(status)
            self.send_header("Content-Length", str(len(body)))
            if status == 429:
                self.send_header("Retry-After", "7200")
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_: Any) -> None:
            pass

    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"http://127.0.0.1:{server.server_port}"


class Portal:
    """Serves one table through every API. `fault` replaces the seventh page."""

    def __init__(self) -> None:
        self.rows, self.limit = ROWS, 1000
        self.fault: Callable[[Any], Reply] | None = None
        self.url = serve(self.respond)

    def respond(self, path: str, text: str) -> Reply:
        query = dict(parse_qsl(text))
        apis = {
            "rowstore": (self.rowstore, "_offset"),
            "api": (self.datastore, "offset"),
            "rest": (self.arcgis, "resultOffset"),
            "odata": (self.odata, "$skiptoken"),
        }
        api, parameter = apis[path.split("/")[1]]
        offset = int(query.get(parameter, 0))
        body = api(path, query, offset)
        return self.fault(body) if self.fault and offset == 6 * self.limit else (200, body)

    def page(self, offset: int, limit: str | int) -> list[dict[str, Any]]:
        return self.rows[offset : offset + min(int(limit), self.limit)]

    def rowstore(self, path: str, query: Query, offset: int) -> Any:
        if path.endswith("/info"):
            return {"status": 3, "rowcount": len(self.rows), "columnnames": list(ROWS[0])}
        page = self.page(offset, limit := min(int(query.get("_limit", 100)), self.limit))
        rows = [{key: str(value) for key, value in row.items()} for row in page]
        link = {"next": f"{self.url}{path}?_offset={offset + limit}"} if len(rows) == limit else {}
        total = len(self.rows) if rows else 0
        return {"results": rows, "resultCount": total, "limit": limit, "offset": offset, **link}

    def datastore(self, _: str, query: Query, offset: int) -> Any:
        rows = [{"_id": row["nr"]} | row for row in self.page(offset, query.get("limit", 100))]
        fields = [{"id": name} for name in ["_id", *ROWS[0]]]
        result = {"fields": fields, "records": rows, "offset": offset, "total": len(self.rows)}
        return {"success": True, "result": result | {"total_was_estimated": False}}

    def arcgis(self, path: str, query: Query, offset: int) -> Any:
        types = zip(ROWS[0], ["OID", "String", "String", "Double"])
        fields = [{"name": name, "type": f"esriFieldType{kind}"} for name, kind in types]
        layer = {"fields": fields, "geometryType": "esriGeometryPoint"}
        formats = "JSON, geoJSON" if "FeatureServer" in path else "JSON, AMF"
        if not path.endswith("/query"):
            return layer | {"maxRecordCount": self.limit, "supportedQueryFormats": formats}
        if "where" not in query or query["f"] not in formats.lower():
            return {"error": {"code": 400, "message": "Invalid or missing input parameters."}}
        if query.get("returnCountOnly") == "true":
            return {"count": len(self.rows)}
        rows = self.page(offset, query.get("resultRecordCount", self.limit))
        cut = {"exceededTransferLimit": offset + len(rows) < len(self.rows)}
        if query["f"] == "geojson":
            return {
                "type": "FeatureCollection",
                "properties": cut,
                "features": [*map(feature, rows)],
            }
        features = [{"attributes": it, "geometry": dict(zip("xy", position(it)))} for it in rows]
        return {**layer, **cut, "spatialReference": {"wkid": 4326}, "features": features}

    def odata(self, path: str, query: Query, offset: int) -> Any:
        if path.endswith("/$metadata"):
            return METADATA
        rows = [{"@odata.etag": 'W/"1"'} | row for row in self.page(offset, self.limit)]
        body: dict[str, Any] = {"@odata.context": f"{self.url}/odata/$metadata#Bad", "value": rows}
        if (count := query.get("$count", "false")) == "true":
            body["@odata.count"] = len(self.rows)
        if (end := offset + self.limit) < len(self.rows):
            body["@odata.nextLink"] = f"{self.url}{path}?$count={count}&$skiptoken={end}"
        return body
