"""The checks of scripts/try-proxy."""

import re
from base64 import b64encode
from pathlib import Path

from trial import Node, Trial, main, require, run
from try_proxy_network import LOGIN, PRIVATE_SERVER, PROXY, SERVER, set_up

SECRETS = {"login": LOGIN, "wrong-login": "anna:wrong", "source-token": "source-secret"}
WITH_LOGIN = 'proxy_credentials_file = "login"\n'
WITH_CA = 'ca_file = "../ca.pem"\n'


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


def check_wrong_settings(trial: Trial, node: Node) -> None:
    for setting in ("ca_file", "proxy_credentials_file"):
        configure(node, f'{setting} = "missing"')
        output = node.delad("config", "--check")
        trial.fails(f"an unreadable {setting} is reported", f"outbound.{setting}", output)
    output = node.delad("config", DELA_OUTBOUND='{proxy="http://anna:secret@proxy.example:1"}')
    trial.check("delad config masks the password", output.matches(r"\*\*\*@proxy.example"), output)

    restart(node, 'proxy_credentials_file = "wrong-login"\n' + WITH_CA)
    for scheme in ("http", "https"):
        output = node.dela("check", f"{scheme}://data.example/redirect")
        trial.fails(f"a wrong password is named ({scheme})", "407.*proxy_credentials_file", output)
    restart(node, WITH_LOGIN)
    output = node.dela("check", "https://data.example/redirect")
    trial.fails("a missing CA is named", "certificate.*outbound.ca_file", output)


def check_sources(trial: Trial, node: Node) -> None:
    for url in (
        "http://data.example/redirect",
        "https://data.example/redirect",
        "https://å.example/å r.ttl",
    ):
        trial.succeeds(f"{url} is read", node.dela("import", "--dry-run", url))
    output = node.dela("check", "http://data.example/dcat")
    trial.fails("a 401 response gives a hint", "outbound.credentials", output)
    require(node.dela("sources", "add", "https://data.example/dcat"))
    trial.eventually(
        "a source with a token and a rate limit is harvested",
        lambda: node.dela("search", "Sample").matches("Sample 2"),
    )
    pages = logged(r"^(\d+ GET data.example /dcat\S*) Authorization")
    expected = ["200 GET data.example /dcat"]
    expected += [f"{status} GET data.example /dcat?page=2" for status in (429, 200)]
    trial.check("the harvest resumes at the second page", pages == expected, pages)


def check_address_guard(trial: Trial, node: Node) -> None:
    for url in (
        "http://private.example/redirect",
        f"http://{PRIVATE_SERVER}/redirect",
        "http://data.example/redirect-private",
    ):
        trial.fails(f"{url} is refused", "not a public address", node.dela("check", url))
    output = node.dela("check", "https://hidden.example/redirect")
    trial.fails("a name that only squid resolves is refused", "delegate_address_check", output)
    seen = logged(f"private.example|hidden.example|{PRIVATE_SERVER}", "squid/access")
    trial.check("squid receives none of the refused requests", not seen, seen)


def check_links(trial: Trial, node: Node) -> None:
    require(node.dela("links", "on"))
    trial.eventually(
        "two linked files are shared",
        lambda: len(re.findall(r'"state": *"shared"', node.dela("links", "--json").stdout)) == 2,
    )
    trial.eventually(
        "robots.txt blocks the third link",
        lambda: node.dela("links", "--json").matches("robots.txt disallows"),
    )
    trial.check("the blocked link is never requested", not logged("closed.csv"))
    sent = logged(r"\S+(?:csv|robots.txt) Authorization")
    trial.check("the source's token is not sent to links", not sent, sent)


def apply_for_membership(trial: Trial, node: Node) -> None:
    """Lets a second node apply, which gives the first a notice for its webhook."""
    applicant = Node(trial, "Tallmark")
    applicant.configure("")
    invitation = node.dela("federation", "invite", "--json").json()["invitation"]
    require(applicant.delad("join", invitation))
    applicant.start("--peer", node.address)
    trial.wait_for("the application", lambda: node.dela("federation").matches(applicant.name))


def check_delegation(trial: Trial, node: Node) -> None:
    output = node.dela("import", "--dry-run", "https://hidden.example/redirect")
    trial.succeeds("delegated: a name that only squid resolves is read", output)
    output = node.dela("check", "http://hidden-private.example/redirect")
    trial.fails("delegated: squid's refusal is named", "proxy denies", output)
    output = node.dela("check", "http://private.example/redirect")
    trial.fails("delegated: a known private address is refused", "not a public address", output)


def check_client(trial: Trial, node: Node) -> None:
    proxy = f"http://{LOGIN.replace('@', '%40')}@{PROXY}"
    remote = f"http://node.example:{node.port}"
    command = ("import", "--token-file", f"{node.data}/token", "--dry-run")
    output = node.dela(
        *command, "https://data.example/redirect", DELA_NODE=remote, http_proxy=proxy
    )
    trial.succeeds("dela reaches a node through squid", output)
    output = node.dela("status", DELA_NODE=remote, http_proxy=f"http://anna:wrong@{PROXY}")
    trial.fails("dela names a wrong password", "407", output)
    status = ("--node", "https://data.example", "status")
    trial.fails("dela names a missing CA", "ca-file", node.dela(*status, https_proxy=proxy))
    output = node.dela("--ca-file", "ca.pem", *status, https_proxy=proxy)
    trial.fails("dela --ca-file reaches the web server", "not a Dela node", output)
    output = node.dela("status", http_proxy=f"http://anna:wrong@{PROXY}")
    trial.succeeds("dela bypasses the proxy for loopback", output)


def checks(trial: Trial) -> None:
    set_up(trial)
    output = run("curl", "--max-time", "5", "http://data.example/")
    trial.fails("the web server is unreachable without squid", r"curl: \(7\)", output)
    node = Node(trial, "Havsvik")
    for name, secret in SECRETS.items():
        (node.data / name).touch(mode=0o600)
        (node.data / name).write_text(f"{secret}\n")

    check_wrong_settings(trial, node)
    restart(node, WITH_LOGIN + WITH_CA)
    check_sources(trial, node)
    check_address_guard(trial, node)
    check_links(trial, node)
    # A node looks for notices at its start, so the application comes before the restart.
    apply_for_membership(trial, node)
    restart(node, WITH_LOGIN + WITH_CA + "delegate_address_check = true")
    check_delegation(trial, node)
    check_client(trial, node)
    trial.eventually("the webhook is called", lambda: logged("^200 POST data.example /hook"))

    trial.check("the proxy login never reaches the web server", not logged("Proxy-Authorization"))
    encoded = b64encode(LOGIN.encode()).decode().rstrip("=")
    leaks = logged(f"proxy(?:@|%40)secret|source-secret|{encoded}", f"{node.name}.log")
    trial.check("the node logs no secret", not leaks, leaks)


if __name__ == "__main__":
    main(checks)
