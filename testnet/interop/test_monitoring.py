"""The packaged alert rules, in a real Prometheus that is set up as the guide says."""

import json
from pathlib import Path
from urllib.error import URLError
from urllib.parse import urlencode
from urllib.request import ProxyHandler, build_opener

from guides import Server, read_block
from trial import ROOT, free_port, require, run

RULES = ROOT / "packaging/monitoring"


def test_the_rules_pass_their_own_tests():
    require(run("promtool", "test", "rules", RULES / "alerts_test.yml"))


def test_a_healthy_node_raises_nothing_and_a_failed_backup_does(trial):
    server = Server(trial)
    # A trash that is not empty, no peers and unencrypted keys are all advice.
    require(server.type(f"dela withdraw {server.publish('Grants')} --reason Wrong"))
    require(server.type("delad backup /var/backups/dela"))

    settings = read_block("monitoring", "yaml").replace("/usr/share/dela/monitoring", str(RULES))
    settings = settings.replace("127.0.0.1:4800", server.url.removeprefix("http://"))
    intervals = "global: {scrape_interval: 1s, evaluation_interval: 1s}\n"
    Path("prometheus.yml").write_text(intervals + settings)
    address = f"127.0.0.1:{free_port()}"
    options = ["--config.file=prometheus.yml", "--storage.tsdb.path=series"]
    trial.start("prometheus", "prometheus", *options, f"--web.listen-address={address}")

    def series(expression):
        url = f"http://{address}/api/v1/query?{urlencode({'query': expression})}"
        try:
            with build_opener(ProxyHandler({})).open(url) as response:
                return [one["metric"] for one in json.load(response)["data"]["result"]]
        except URLError:
            return []

    # The rules have been evaluated between these scrapes, and an alert would be pending.
    trial.wait_for("three scrapes", lambda: series("sum_over_time(up[1m]) >= 3"))
    assert series("dela_health == 2") and not series("ALERTS")

    assert server.type("delad backup /var/missing/dela.tar").code != 0
    trial.wait_for("an alert", lambda: series('ALERTS{alertname="DelaProblem", kind="backup"}'))
