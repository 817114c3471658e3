"""Walks every route and page behind an nginx that caches whatever it may."""

import html
import json
import re
import socket
from http.client import HTTPConnection
from pathlib import Path
from urllib.parse import quote, urlencode

import pytest
from publisher import Publisher
from trial import ROOT, free_port, require

NGINX = """daemon off; master_process off; pid nginx.pid; error_log stderr; events {{}}
http {{
  access_log off;
  client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi;
  uwsgi_temp_path uwsgi; scgi_temp_path scgi;
  proxy_cache_path cache keys_zone=all:1m;
  server {{
    listen 127.0.0.1:{port};
    location / {{
      proxy_pass {node};
      proxy_http_version 1.1;
      proxy_set_header Host $http_host;
      proxy_cache all;
      proxy_cache_valid any 10m;
      add_header X-Cache $upstream_cache_status always;
    }}
  }}
}}"""

ASSETS = {"/style.css", "/script.js", "/embed.js", "/icon.svg"}
SIGN_OUT = 'action="/share/sign-out'
REMOVED, HELD, WITHDRAWN = "Gråvargsudden", "Blåmesviken", "Rödhakeskäret"


class Proxy:
    def __init__(self, node):
        self.port = free_port()
        Path("nginx.conf").write_text(NGINX.format(port=self.port, node=node.url))
        node.trial.start("nginx", "/usr/sbin/nginx", "-p", Path.cwd(), "-c", "nginx.conf")
        node.trial.wait_for(
            "nginx", lambda: socket.socket().connect_ex(("127.0.0.1", self.port)) == 0
        )

    def request(self, path, body=None, **headers):
        connection = HTTPConnection("127.0.0.1", self.port, timeout=120)
        connection.request("POST" if body else "GET", path, body, headers)
        response = connection.getresponse()
        response.text = response.read().decode(errors="replace")
        connection.close()
        assert response.status != 502, path
        return response

    def sign_in(self, token):
        form = {"Content-Type": "application/x-www-form-urlencoded"}
        response = self.request("/share/sign-in", urlencode({"token": token}), **form)
        return response.headers["Set-Cookie"].split(";")[0]


@pytest.fixture
def node(trial):
    return Publisher(trial, "cached")


def upload(node, dataset, names, *flags):
    rows = "".join(f"{name},{number}\n" for number, name in enumerate(names))
    Path("bad.csv").write_text(f"plats,djup\n{rows}")
    return node.dela("put", "bad.csv", "--dataset", dataset, *flags)


def all_paths(node, datasets, held):
    """Returns every GET route of the API, and every path in the source of the pages' routers."""
    described = node.api("openapi.json")["paths"]
    routes = {path for path, methods in described.items() if "get" in methods}
    routes.remove("/api/v1/events")  # This stream has no end.
    for source in (ROOT / "node").glob("*/src/**/*.rs"):
        routes.update(re.findall(r'(?:route\(\s*|PATH: &str =\s*)"(/[^"]*)"', source.read_text()))

    paths = set()
    for route in routes:
        for name in [held] if "/held/" in route else datasets:
            paths.add(re.sub(r"\{[^}]*\}", "bad.csv", route.replace("{id}", name)))
    return paths


def test_a_visitor_gets_neither_a_staff_response_nor_data_that_were_taken_down(node):
    proxy = Proxy(node)
    places = [f"Viken {number}" for number in range(30)]
    kept = node.dataset()
    require(upload(node, kept, places))
    require(upload(node, kept, [REMOVED, *places]))
    assert upload(node, kept, [HELD], "--guard").code == 1
    withdrawn = node.api("datasets", {"title": "Prov", "description": WITHDRAWN})["id"]
    require(upload(node, withdrawn, [WITHDRAWN, *places]))
    paths = all_paths(node, [kept, withdrawn], node.api("held")["editions"][0]["id"])
    paths.add(f"/api/3/action/package_show?id={withdrawn}")

    # Staff come first, so that a cache would have their responses. Their pages link to more URLs.
    staff = {"Authorization": f"Bearer {node.token}", "Cookie": proxy.sign_in(node.token)}
    seen = {path: proxy.request(path, **staff) for path in sorted(paths)}
    links = re.findall(r'href="(/[^"#]*)"', "".join(it.text for it in seen.values()))
    for link in {html.unescape(link) for link in links if "/api?" not in link} - paths:
        if "lang=en" not in link and link != "/api/v1/events":
            seen[link] = proxy.request(link, **staff)
    assert len(seen) > 250
    for word in (REMOVED, HELD, WITHDRAWN, SIGN_OUT):
        assert any(word in response.text for response in seen.values()), word

    before = {path: proxy.request(path) for path in seen}
    for path, response in before.items():
        assert HELD not in response.text and SIGN_OUT not in response.text, path
        is_asset = path.split("?")[0] in ASSETS
        assert (response.headers["X-Cache"] == "HIT") == is_asset, path

    newest = node.api(f"datasets/{kept}")["files"][0]["editions"][0]["file"]
    require(node.dela("remove", kept, "bad.csv", "--edition", newest[:8]))
    require(node.dela("withdraw", withdrawn, "--reason", "Prov"))
    node.api("datasets?sort=id")  # This waits for the search index.

    for path, old in before.items():
        had_data = REMOVED in old.text or WITHDRAWN in old.text
        conditions = [{}]
        for validator, name in [("ETag", "If-None-Match"), ("Last-Modified", "If-Modified-Since")]:
            if had_data and validator in old.headers:
                conditions.append({name: old.headers[validator]})
        for condition in conditions:
            new = proxy.request(path, **condition)
            assert new.status != 304, (path, condition)
            assert REMOVED not in new.text and WITHDRAWN not in new.text, path


def test_a_long_filter_fits_the_default_buffers(node):
    dataset = node.dataset()
    names = [f"Älvdalens kommun {number}" for number in range(250)]
    require(upload(node, dataset, names))
    path = f"/api/v1/datasets/{dataset}/rows?plats__in={quote(','.join(names), safe=',')}"
    assert json.loads(Proxy(node).request(path).text)["total"] == 250
