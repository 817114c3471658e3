"""Prints the memory of a large job, and the time of a page beside many. Needs a release build."""

import re
import statistics
import time
from pathlib import Path

from postgres import Postgres
from publisher import Job, Publisher
from trial import require


def test_five_million_rows_and_five_hundred_jobs(trial, capsys):
    def report(*words):
        with capsys.disabled():
            print(*words)

    server = Postgres(trial, "large")
    node, plain = Publisher(trial, "job", server.settings), Publisher(trial, "upload")
    query = "SELECT n, plats, kod, djup, date '2025-01-01' + n AS dag FROM bad, generate_series(1, 200) n"
    job = Job(node, "database:gis", "--query", query)
    assert node.api(f"jobs/{job.id}")["last_run"]["rows"] == 5_000_000, "five million rows"
    require(node.dela("get", job.dataset, "--output", "large.csv"))
    require(plain.dela("put", "large.csv", "--dataset", plain.dataset()))
    for name in ["job", "upload"]:
        status = Path(f"/proc/{trial.processes[name].pid}/status").read_text()
        report(f"peak memory of the node, {name}:", *re.findall(r"VmHWM:\s*(.*)", status))

    def time_pages(what: str) -> None:
        times = []
        for _ in range(500):
            start = time.perf_counter()
            node.request("/search?q=prov", Authorization=f"Bearer {node.token}").read()
            times.append(1000 * (time.perf_counter() - start))
        report(f"median search page, {what}: {statistics.median(times):.2f} ms")

    new = {"file": "a.csv", "from": "database:gis", "query": "SELECT * FROM bad LIMIT 2000"}
    jobs = [node.api("jobs", new | {"dataset": it}) for it in [node.dataset() for _ in range(500)]]
    time_pages("500 jobs due at once")
    trial.wait_for(
        "all have run", lambda: {it["state"] for it in node.api("jobs")["jobs"]} == {"published"}
    )
    time_pages("500 jobs scheduled")
    for added in jobs:
        require(node.dela("job", "remove", added["id"]))
    time_pages("the same datasets without jobs")
