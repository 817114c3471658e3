"""Follows the guides to the API and to jobs."""

import json
import shutil
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import pytest
from guides import Server, read_guide
from trial import require

BEACHES = [{"id": f"B{n}", "name": f"Beach {n}", "is_open": n % 2 == 0} for n in range(250)]


class Beaches(BaseHTTPRequestHandler):
    def do_GET(self):
        start = int(self.path.partition("=")[2] or 0)
        following = f"/beaches/?offset={start + 100}" if start < 200 else None
        page = {"count": 250, "next": following, "results": BEACHES[start : start + 100]}
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(page).encode())


@pytest.fixture
def api_url():
    with HTTPServer(("127.0.0.1", 0), Beaches) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def test_publishing_from_a_program(trial):
    server = Server(trial)
    with_curl, from_script = read_guide("use-the-api").values()
    server.words["$TOKEN"] = require(server.type("dela token add me --role publish")).stdout.strip()
    server.follow(with_curl[:1])
    replacing = with_curl[0].command.replace("-H 'If-None-Match: *'", "")
    server.words["DATASET_ID"] = server.type(replacing).json()["id"]
    server.follow(with_curl[1:], from_script)
    assert server.has_rows("DATASET_ID")


def test_scheduling_jobs(trial, api_url):
    (folder := Path("finance").resolve()).mkdir()
    jobs = f'[jobs]\nsettle_seconds = 0\nfolders.finance = "{folder}"'
    server = Server(trial, f'link_networks = ["127.0.0.1"]\n{jobs}')
    shutil.copy("grants.csv", folder / "invoices-2026-01.csv")
    (folder / "invoices-2026-02.csv").write_text(Path("grants.csv").read_text().replace("0,", "5,"))
    require(server.type("dela publish --title Invoices@en --description Invoices.@en"))

    def job_of(title):
        jobs = server.type("dela --json job list").json()["jobs"]
        return next(job["id"] for job in jobs if title in str(job["title"]))

    server.words["https://api.havsvik.example"] = api_url
    server.words["5686fc6d44a5"] = lambda: job_of("Beaches")
    server.words["3fa85c0192de"] = lambda: job_of("Invoices")
    server.follow(*read_guide("schedule-a-job").values())
    assert server.type("dela --json rows Beaches --typed --limit 250").json()["rows"] == BEACHES
