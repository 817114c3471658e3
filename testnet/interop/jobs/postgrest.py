"""A mock of PostgREST with `db-max-rows`, which follows its RangeQuery.hs."""

import json
import re
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.parse import parse_qsl, urlsplit

from publisher import ROWS

MAX_ROWS = 1000


def requested_rows(query: dict[str, str], header: str) -> range:
    """Returns the rows that the parameters, the `Range` header and the cap all allow."""
    start = int(query.get("offset", 0))
    stop = start + int(query.get("limit", len(ROWS)))
    if bounds := re.fullmatch(r"(\d+)-(\d*)", header):
        start = max(start, int(bounds[1]))
        stop = min(stop, int(bounds[2]) + 1) if bounds[2] else stop
    return range(start, min(stop, start + MAX_ROWS, len(ROWS)))


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        query = dict(parse_qsl(urlsplit(self.path).query))
        # Any other parameter is a filter, which needs an operator.
        if query.keys() - {"offset", "limit", "order", "select"}:
            self.respond(400, {"code": "PGRST100", "message": "failed to parse filter"})
            return

        rows = requested_rows(query, self.headers.get("Range", ""))
        span = f"{rows[0]}-{rows[-1]}" if rows else "*"
        page = [ROWS[index] for index in rows]
        if "count=" not in self.headers.get("Prefer", ""):
            self.respond(200, page, f"{span}/*")
        elif rows.start > len(ROWS):
            self.respond(416, {"code": "PGRST103"}, f"*/{len(ROWS)}")
        else:
            self.respond(206 if len(rows) < len(ROWS) else 200, page, f"{span}/{len(ROWS)}")

    def respond(self, status: int, value: Any, content_range: str = "") -> None:
        body = json.dumps(value).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json; charset=utf-8")
        self.send_header("Content-Length", str(len(body)))
        if content_range:
            self.send_header("Content-Range", content_range)
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: Any) -> None:
        pass


def serve() -> str:
    """Starts the server, and returns its URL."""
    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"http://127.0.0.1:{server.server_port}"
