"""The web server behind squid, for test_proxy.py. Prints one line for each request."""

import ssl
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Event, Thread

PREFIXES = """\
@prefix dcat: <http://www.w3.org/ns/dcat#> .
@prefix dct: <http://purl.org/dc/terms/> .
@prefix hydra: <http://www.w3.org/ns/hydra/core#> .
"""

LINKS_AND_NEXT_PAGE = """\
<https://data.example/datasets/1> dcat:distribution
    [ dcat:downloadURL <https://data.example/år.csv> ],
    [ dcat:downloadURL <http://data.example/odd.csv> ],
    [ dcat:downloadURL <https://data.example/closed.csv> ] .
<https://data.example/dcat> a hydra:PagedCollection ;
    hydra:nextPage "https://data.example/dcat?page=2" .
"""


def catalogue(number: int) -> str:
    return f"""{PREFIXES}<https://data.example/datasets/{number}> a dcat:Dataset ;
    dct:title "Sample {number}"@en ; dct:description "A fictional dataset."@en .
"""


TURTLE = {"Content-Type": "text/turtle"}
CSV = {"Content-Type": "text/csv"}
RESPONSES: dict[str, tuple[int, dict[str, str], str]] = {
    "/robots.txt": (200, {"Content-Type": "text/plain"}, "User-agent: *\nDisallow: /closed"),
    "/dcat": (200, TURTLE, catalogue(1) + LINKS_AND_NEXT_PAGE),
    "/dcat?page=2": (200, TURTLE, catalogue(2)),
    "/%C3%A5%20r.ttl": (200, TURTLE, catalogue(3)),
    "/%C3%A5r.csv": (200, CSV, "a;b\n1;2\n"),
    # Some servers put the character set in Content-Encoding, or raw UTF-8 in Location.
    "/odd.csv": (200, CSV | {"Content-Encoding": "UTF-8"}, "a;b\n1;3\n"),
    "/redirect": (302, {"Location": "/å r.ttl".encode().decode("latin-1")}, ""),
    "/redirect-private": (302, {"Location": "http://private.example/%C3%A5%20r.ttl"}, ""),
}


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    was_rate_limited = Event()

    def do_GET(self) -> None:
        if (
            self.path.startswith("/dcat")
            and self.headers["Authorization"] != "Bearer source-secret"
        ):
            self.respond(401, {}, "")
        elif self.path == "/dcat?page=2" and not self.was_rate_limited.is_set():
            self.was_rate_limited.set()
            self.respond(429, {"Retry-After": "2"}, "")
        else:
            self.respond(*RESPONSES.get(self.path, (404, {}, "")))

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        self.respond(200, {}, "")

    def respond(self, status: int, headers: dict[str, str], body: str) -> None:
        logins = [name for name in ("Authorization", "Proxy-Authorization") if name in self.headers]
        line = f"{status} {self.command} {self.headers['Host']} {self.path} {' '.join(logins)}\n"
        print(line, end="", flush=True)
        self.send_response_only(status)
        for name, value in headers.items():
            self.send_header(name, value)
        self.send_header("Content-Length", str(len(body.encode())))
        self.end_headers()
        self.wfile.write(body.encode())


def main() -> None:
    plain, secure = (ThreadingHTTPServer(("0.0.0.0", port), Handler) for port in (80, 443))
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain("server.pem", "server.key")
    secure.socket = tls.wrap_socket(secure.socket, server_side=True, do_handshake_on_connect=False)
    Thread(target=plain.serve_forever).start()
    print("listening", flush=True)
    secure.serve_forever()


if __name__ == "__main__":
    main()
