"""Tests the outbound settings against squid. scripts/try-proxy runs these tests."""

import re
import shutil
from base64 import b64encode
from pathlib import Path

import pytest
from proxy_network import LOGIN, PRIVATE_SERVER, PROXY, SERVER, set_up
from trial import (
    Node,
    Trial,
    require,
    require_failure,
    run,
)

SECRETS = {"login": LOGIN, "wrong-login": "anna:wrong", "source-token": "source-secret"}
WITH_LOGIN = 'proxy_credentials_file = "login"\n'
WITH_CA = 'ca_file = "../ca.pem"\n'
DELEGATED = WITH_LOGIN + WITH_CA + "delegate_address_check = true"


def configure(node: Node, outbound: str) -> None:
    settings = f"""
        hosts = ["node.example"]
        log = "info,ureq=trace,ureq_proto=trace"
        source_networks = ["{SERVER}"]
        link_networks = ["{SERVER}"]
        webhook = {{ url = "https://data.example/hook", networks = ["{SERVER}"] }}
        [outbound]
        proxy = "http://{PROXY}"
        {outbound}
        [[outbound.credentials]]
        url = "https://data.example"
        scheme = "Bearer"
        file = "source-token"
    """
    node.configure(settings, host="0.0.0.0")


def restart(node: Node, outbound: str) -> None:
    configure(node, outbound)
    node.start()


def logged(pattern: str, path: str = "server.log") -> list[str]:
    return re.findall(pattern, Path(path).read_text(errors="replace"), re.MULTILINE)


@pytest.fixture(scope="module", autouse=True)
def network(module_trial):
    set_up(module_trial)


@pytest.fixture
def node(module_trial):
    """A new node that is not started. No test may leak a secret to its log or to the web server."""
    node = Node(module_trial, "Havsvik")
    Path("Havsvik.log").write_text("")
    for name, secret in SECRETS.items():
        (node.data / name).touch(mode=0o600)
        (node.data / name).write_text(f"{secret}\n")
    yield node
    if node.name in module_trial.processes:
        module_trial.stop(node.name)
    shutil.rmtree(node.data)
    assert not logged("Proxy-Authorization"), "the proxy login never reaches the web server"
    encoded = b64encode(LOGIN.encode()).decode().rstrip("=")
    leaks = logged(f"proxy(?:@|%40)secret|source-secret|{encoded}", f"{node.name}.log")
    assert not leaks, "the node logs no secret"


def test_the_web_server_is_unreachable_without_squid():
    output = run("curl", "--max-time", "5", "http://data.example/")
    require_failure(output, r"curl: \(7\)")


@pytest.mark.parametrize("setting", ["ca_file", "proxy_credentials_file"])
def test_an_unreadable_file_is_reported(node, setting):
    configure(node, f'{setting} = "missing"')
    require_failure(node.delad("config", "--check"), f"outbound.{setting}")


def test_delad_config_masks_the_password(node):
    output = node.delad("config", DELA_OUTBOUND='{proxy="http://anna:secret@proxy.example:1"}')
    assert output.matches(r"\*\*\*@proxy.example"), output


@pytest.mark.parametrize("scheme", ["http", "https"])
def test_a_wrong_password_is_named(node, scheme):
    restart(node, 'proxy_credentials_file = "wrong-login"\n' + WITH_CA)
    output = node.dela("check", f"{scheme}://data.example/redirect")
    require_failure(output, "407.*proxy_credentials_file")


def test_a_missing_ca_is_named(node):
    restart(node, WITH_LOGIN)
    output = node.dela("check", "https://data.example/redirect")
    require_failure(output, "certificate.*outbound.ca_file")


@pytest.mark.parametrize(
    "url",
    [
        "http://data.example/redirect",
        "https://data.example/redirect",
        "https://å.example/å r.ttl",
    ],
)
def test_a_catalogue_is_read(node, url):
    restart(node, WITH_LOGIN + WITH_CA)
    require(node.dela("import", "--dry-run", url))


def test_status_401_gives_a_hint(node):
    restart(node, WITH_LOGIN + WITH_CA)
    output = node.dela("check", "http://data.example/dcat")
    require_failure(output, "outbound.credentials")


def test_a_source_is_harvested_and_its_links_are_shared(node):
    restart(node, WITH_LOGIN + WITH_CA)
    require(node.dela("sources", "add", "https://data.example/dcat"))
    node.trial.wait_for(
        "a source with a token and a rate limit is harvested",
        lambda: node.dela("search", "Sample").matches("Sample 2"),
    )
    pages = logged(r"^(\d+ GET data.example /dcat\S*) Authorization")
    expected = ["200 GET data.example /dcat"]
    expected += [f"{status} GET data.example /dcat?page=2" for status in (429, 200)]
    assert pages == expected, "the harvest resumes at the second page"

    require(node.dela("links", "on"))
    node.trial.wait_for(
        "two linked files are shared",
        lambda: len(re.findall(r'"state": *"shared"', node.dela("links", "--json").stdout)) == 2,
    )
    node.trial.wait_for(
        "robots.txt blocks the third link",
        lambda: node.dela("links", "--json").matches("robots.txt disallows"),
    )
    assert not logged("closed.csv"), "the blocked link is never requested"
    sent = logged(r"\S+(?:csv|robots.txt) Authorization")
    assert not sent, "the source's token is not sent to links"


@pytest.mark.parametrize(
    ("url", "reason"),
    [
        ("http://private.example/redirect", "not a public address"),
        (f"http://{PRIVATE_SERVER}/redirect", "not a public address"),
        ("http://data.example/redirect-private", "not a public address"),
        ("https://hidden.example/redirect", "delegate_address_check"),
    ],
)
def test_a_refused_request_never_reaches_squid(node, url, reason):
    restart(node, WITH_LOGIN + WITH_CA)
    hosts = f"private.example|hidden.example|{PRIVATE_SERVER}"
    before = logged(hosts, "squid/access")
    require_failure(node.dela("check", url), reason)
    assert logged(hosts, "squid/access") == before


def apply_for_membership(trial: Trial, node: Node) -> None:
    """Lets a second node apply, which gives the first a notice for its webhook."""
    applicant = Node(trial, "Tallmark")
    applicant.configure("")
    invitation = node.dela("federation", "invite", "--json").json()["invitation"]
    require(applicant.delad("join", invitation))
    applicant.start("--peer", node.address)
    trial.wait_for("the application", lambda: node.dela("federation").matches(applicant.name))


def test_the_webhook_is_called(node):
    restart(node, WITH_LOGIN + WITH_CA)
    # A node looks for notices at its start, so the application comes before the restart.
    apply_for_membership(node.trial, node)
    restart(node, DELEGATED)
    node.trial.wait_for("the webhook is called", lambda: logged("^200 POST data.example /hook"))


def test_the_address_check_can_be_delegated_to_squid(node):
    restart(node, DELEGATED)
    output = node.dela("import", "--dry-run", "https://hidden.example/redirect")
    require(output)
    output = node.dela("check", "http://hidden-private.example/redirect")
    require_failure(output, "proxy denies")
    output = node.dela("check", "http://private.example/redirect")
    require_failure(output, "not a public address")


def test_the_client_uses_the_proxy_except_for_loopback(node):
    restart(node, DELEGATED)
    proxy = f"http://{LOGIN.replace('@', '%40')}@{PROXY}"
    remote = f"http://node.example:{node.port}"
    command = ("import", "--token-file", f"{node.data}/token", "--dry-run")
    output = node.dela(
        *command, "https://data.example/redirect", DELA_NODE=remote, http_proxy=proxy
    )
    require(output)
    output = node.dela("status", DELA_NODE=remote, http_proxy=f"http://anna:wrong@{PROXY}")
    require_failure(output, "407")
    status = ("--node", "https://data.example", "status")
    require_failure(node.dela(*status, https_proxy=proxy), "ca-file")
    output = node.dela("--ca-file", "ca.pem", *status, https_proxy=proxy)
    require_failure(output, "not a Dela node")
    output = node.dela("status", http_proxy=f"http://anna:wrong@{PROXY}")
    require(output)
