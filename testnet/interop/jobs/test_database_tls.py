"""The certificates and time zones of a PostgreSQL server, compared with psql."""

import json
import os
from pathlib import Path

import pytest
from postgres import Postgres
from publisher import LOOPBACK, SECRET, Job, Publisher
from trial import require, run


def self_signed(stem):
    """Makes a certificate as PostgreSQL's manual does: with a common name only."""
    files = ["-out", f"{stem}.crt", "-keyout", f"{stem}.key"]
    require(run("openssl", "req", "-new", "-x509", "-nodes", *files, "-subj", "/CN=localhost"))
    return Path(f"{stem}.crt").resolve()


@pytest.fixture(scope="module")
def server(module_trial):
    server = Postgres(module_trial, "tls")
    server.own, server.other = self_signed("tls/server"), self_signed("other")
    os.chown("tls/server.key", Path("tls").stat().st_uid, -1)
    server.sql("ALTER SYSTEM SET ssl = on", "ALTER SYSTEM SET timezone = 'UTC'")
    server.sql("SELECT pg_reload_conf()")
    module_trial.wait_for("TLS", lambda: connects(server, f"{server.url}?sslmode=require"))
    return server


def connects(server, url):
    return run(server.programs / "psql", url, "-XcSELECT", PGPASSWORD=SECRET).code == 0


def test_a_certificate_is_accepted_exactly_if_psql_accepts_it(trial, server):
    cases = [
        ("localhost", f"verify-full&sslrootcert={server.own}", True),
        ("127.0.0.1", f"verify-full&sslrootcert={server.own}", False),
        ("127.0.0.1", f"verify-ca&sslrootcert={server.own}", True),
        ("localhost", f"verify-ca&sslrootcert={server.other}", False),
        ("localhost", "verify-full", False),
    ]
    settings = LOOPBACK
    for number, (host, mode, is_accepted) in enumerate(cases):
        url = server.url.replace("postgres@127.0.0.1", f"dela@{host}") + f"?sslmode={mode}"
        assert connects(server, url) == is_accepted, url
        settings += f'[jobs.databases.d{number}]\nurl = "{url}"\npassword_file = "../secret"\n'
    node = Publisher(trial, "certificates", settings)
    for number, (_, mode, is_accepted) in enumerate(cases):
        source, query = f"database:d{number}", ["--query", "SELECT 1 AS nr, 'a' AS namn"]
        if is_accepted:
            assert Job(node, source, *query).state() == "published", mode
        else:
            node.refuses(source, "certificate", *query)
    for option, pattern in [
        ("sslmode=require", "self-signed"),
        ("sslmode=verify-ca", "needs a file"),
        ("sslcert=client.crt", "`sslcert`"),
        (f"sslrootcert={server.own}", "only the operator"),
    ]:
        node.refuses(f"{server.url}?{option}", pattern, *query)


def test_a_server_in_utc_gives_swedish_days_unless_the_account_has_a_zone(trial, server):
    node = Publisher(trial, "zones", LOOPBACK + server.settings)

    def day():
        query = "SELECT 1 AS nr, timestamptz '2024-12-31 23:30Z' AS tid"
        return json.load(Job(node, "database:gis", "--query", query).download("jsonl"))["tid"][:10]

    assert day() == "2025-01-01"
    server.sql("ALTER ROLE dela SET timezone = 'UTC'")
    assert day() == "2024-12-31"


def test_an_unreadable_root_certificate_is_named(trial, server):
    url = f"{server.url}?sslmode=verify-ca&sslrootcert=absent.crt"
    node = Publisher(trial, "unreadable", f'{LOOPBACK}[jobs.databases.gis]\nurl = "{url}"\n')
    node.refuses("database:gis", "unreadable/absent.crt", "--query", "SELECT 1")
