"""Signs in through npm's oidc-provider. scripts/try-oidc runs these tests."""

import html
import itertools
import json
import re
import signal
import time
from dataclasses import dataclass
from http.client import HTTPResponse
from pathlib import Path
from urllib.parse import urlencode, urljoin
from urllib.request import HTTPCookieProcessor, HTTPErrorProcessor, Request, build_opener

import pytest
from trial import (
    HERE,
    ROOT,
    TIMEOUT_SECONDS,
    Node,
    Trial,
    free_port,
    require,
)

# It has the characters that Basic authentication must escape.
SECRET = "fictional~secret+with:odd/characters=%"

CALLBACK = "/share/sign-in/callback"

CONFIDENTIAL_CLIENT = 'client_id = "dela"\nclient_secret_file = "secret"'
PUBLIC_CLIENT = 'client_id = "public"\ngroups_claim = "realm_access.roles"\nform_post = true'

# Each role with a page that needs it.
ROLE_PAGES = {"read": "/share/sources", "publish": "/share/dataset", "govern": "/share/access"}

# Accounts of the provider that must be refused, with the reason.
REFUSED = {
    "outsider": "Ulf Utanför (sso:outsider) has no role",
    "overage": "group overage",
    "nonce": "nonce is wrong",
    "no-nonce": "nonce is wrong",
    "issuer": "issuer is wrong: expected",
    "audience": "audience is wrong: must contain",
    "party": "not its authorised party",
    "no-party": "not its authorised party",
    "expired": "ID token has expired",
    "early": "not valid yet",
    "signature": "signature is not accepted: Crypto error",
    "unsigned": "signature is not accepted: No signature",
    "symmetric": "signature is not accepted: Disallowed signature algorithm",
    "other-subject": "describes another subject",
}


@dataclass
class Page:
    url: str
    status: int
    location: str
    text: str

    def __str__(self) -> str:
        content = re.sub(r"(?s).*<main|</main.*", "", self.text)
        return f"{self.status} {self.location} {re.sub('<[^>]*>', ' ', content)[:600]}"

    def hidden_fields(self) -> dict[str, str]:
        return dict(re.findall(r'type="hidden" name="(\w+)" value="([^"]*)"', self.text))


class AnyStatus(HTTPErrorProcessor):
    """Returns redirects and errors like any other response."""

    def http_response(self, request: Request, response: HTTPResponse) -> HTTPResponse:
        return response


class Browser:
    """Keeps cookies. Each is reported as another client, with a rate limit of its own."""

    numbers = itertools.count(1)

    def __init__(self, node: Node) -> None:
        self.site = f"http://127.0.0.1:{node.port}"
        self.opener = build_opener(HTTPCookieProcessor(), AnyStatus())
        client = f"192.0.2.{next(self.numbers)}"
        self.opener.addheaders = [("X-Forwarded-For", client), ("Accept-Language", "en")]

    def open(self, url: str, form: dict[str, str] | None = None) -> Page:
        url = urljoin(self.site, url)
        body = None if form is None else urlencode(form).encode()
        with self.opener.open(url, body, TIMEOUT_SECONDS) as response:
            location = response.headers.get("Location")
            text = html.unescape(response.read().decode())
            return Page(url, response.status, urljoin(url, location) if location else "", text)

    def authenticate(self, account: str) -> str:
        """Signs in at the provider, and returns the URL of its response without opening it."""
        page = self.open("/share/sign-in/oidc?to=/share/sources")
        for _ in range(10):
            if page.location.startswith(self.site + CALLBACK):
                return page.location
            if page.location:
                page = self.open(page.location)
            elif 'name="account"' in page.text:
                page = self.open(page.url, {"account": account})
            elif "state" in page.hidden_fields():
                page = self.open(CALLBACK, page.hidden_fields())
        pytest.fail(f"the provider did not send {account} back: {page}")

    def sign_in(self, account: str) -> Page:
        return self.open(self.authenticate(account))

    def role(self) -> str | None:
        roles = [role for role, path in ROLE_PAGES.items() if self.open(path).status == 200]
        return roles[-1] if roles else None


def configure(node: Node, port: int, client: str) -> None:
    node.configure(
        f'public_url = "http://127.0.0.1:{node.port}"\nproxies = ["127.0.0.1/32"]\n'
        f'[oidc]\nissuer = "http://localhost:{port}"\n{client}\nread_groups = ["staff"]\n'
        'publish_groups = ["open-data"]\ngovern_groups = ["it"]\n'
    )


def start_with_provider(trial: Trial, client: str) -> Node:
    node, port = Node(trial, "Provby"), free_port()
    script, callback = HERE / "oidc_provider.mjs", Browser(node).site + CALLBACK
    package = ROOT / "target/tools/oidc-provider"
    trial.start("provider", "node", script, package, str(port), callback, SECRET)
    (node.data / "secret").touch(mode=0o600)
    (node.data / "secret").write_text(f"{SECRET}\r\n")
    configure(node, port, client)
    node.start("--log", "info,dela_core=debug,dela_http=debug")
    trial.wait_for("the provider", lambda: "ready" in Path("provider.log").read_text())
    return node


@pytest.fixture(scope="module")
def node(module_trial):
    """A confidential client. No test may leave a secret, token or code in its settings or log."""
    node = start_with_provider(module_trial, CONFIDENTIAL_CLIENT)
    yield node
    shown = require(node.delad("config")).stdout + Path("Provby.log").read_text()
    assert not re.search("fictional~secret|eyJ|code=", shown)


def accepts(node: Node, account: str, role: str) -> Browser:
    browser = Browser(node)
    page = browser.sign_in(account)
    assert "url=/share/sources?lang=en" in page.text, str(page)
    assert browser.role() == role
    return browser


def refuses(browser: Browser, url: str, reason: str) -> None:
    page = browser.open(url)
    assert page.status == 403 and reason in page.text, str(page)
    assert browser.role() is None


@pytest.mark.parametrize(
    ("account", "role"),
    [
        pytest.param("reader", "read", id="one group as a string"),
        pytest.param("publisher", "publish", id="a list of groups"),
        pytest.param("governor", "govern", id="the highest of three groups"),
        pytest.param("unaltered", "publish", id="an unaltered token, signed again"),
        pytest.param("unusual", "publish", id="a token with claims of unusual types"),
        pytest.param("own-party", "publish", id="a token for two audiences, with azp"),
        pytest.param("userinfo", "publish", id="a group at the userinfo endpoint"),
        pytest.param("rotated", "publish", id="a token signed with a new key"),
    ],
)
def test_an_account_gets_its_role(node, account, role):
    accepts(node, account, role)


def test_a_session_does_not_open_the_api(node):
    assert accepts(node, "governor", "govern").open("/api/v1/tokens").status == 401


def test_the_actions_of_a_person_are_logged_and_their_access_can_be_ended(node):
    reader = accepts(node, "reader", "read")
    governor = accepts(node, "governor", "govern")
    accepts(node, "publisher", "publish")
    accepts(node, "userinfo", "publish")
    for browser in (reader, governor):
        secret = browser.open("/share").hidden_fields()["secret"]
        browser.open("/share/access", {"secret": secret, "name": "import", "role": "read"})
    page = governor.open("/share/access")
    for sentence in (
        "Åsa Öberg (work account) signed in.",
        "Rut Läsare (work account) tried to create a token, but was refused.",
        "operator (work account) created the token “import” with the role read.",
        "Created by operator (work account)",
    ):
        assert sentence in page.text, f"the access page says: {sentence}"
    lines = require(node.dela("audit-log", "--json")).stdout.splitlines()
    names = {json.loads(line)["who"] for line in lines}
    expected = {"Åsa Öberg (sso:publisher)", "Åsa Öberg (sso:userinfo)", "operator (sso:governor)"}
    is_named = expected <= names and "operator" not in names
    assert is_named, names

    ended = require(node.dela("session", "end", "sso:governor", "--yes"))
    is_ended = ended.matches("Revoked the token for import") and governor.role() is None
    assert is_ended, ended
    assert reader.role() == "read", "other people stay signed in"


@pytest.mark.parametrize("account", REFUSED)
def test_a_bad_account_or_token_is_refused(node, account):
    browser = Browser(node)
    refuses(browser, browser.authenticate(account), REFUSED[account])


def test_a_person_without_a_role_is_logged(node):
    Browser(node).sign_in("outsider")
    log = require(node.dela("audit-log", "--by", "Ulf Utanför", "--sentences"))
    assert log.matches("sign in, but was refused"), log


@pytest.mark.parametrize(
    ("pattern", "replacement", "reason"),
    [
        pytest.param("state=", "state=0", "state is unknown", id="a wrong state"),
        pytest.param("state=", "other=", "state is unknown", id="a missing state"),
        pytest.param("code=", "code=0", "invalid_grant", id="a wrong code"),
        pytest.param(
            "iss=http", "iss=https", "`iss` parameter is https", id="a wrong iss parameter"
        ),
        pytest.param("iss=", "other=", "`iss` parameter is missing", id="a missing iss parameter"),
    ],
)
def test_an_altered_response_is_refused(node, pattern, replacement, reason):
    browser = Browser(node)
    refuses(browser, browser.authenticate("publisher").replace(pattern, replacement), reason)


def test_a_cancelled_sign_in_is_refused(node):
    browser = Browser(node)
    refuses(browser, browser.authenticate(""), "access_denied")


def test_a_response_works_once_and_only_in_its_own_browser(node):
    owner, other = Browser(node), Browser(node)
    url = owner.authenticate("publisher")
    other.authenticate("reader")
    refuses(other, url, "state is unknown")
    assert owner.open(url).status == 200
    owner.open("/share/sign-out", {"secret": owner.open("/share").hidden_fields()["secret"]})
    refuses(owner, url, "state has already been used")


def test_a_public_client_with_form_post_and_a_nested_claim(trial):
    accepts(start_with_provider(trial, PUBLIC_CLIENT), "nested", "publish")


def test_tokens_and_links_work_during_an_outage(trial):
    node = start_with_provider(trial, PUBLIC_CLIENT)
    browser = Browser(node)
    url = browser.authenticate("nested")
    trial.stop("provider")
    page = browser.open(url)
    assert page.status == 503, "a sign-in that the outage interrupts says so"

    node.start()
    browser = Browser(node)
    assert browser.open("/").status == 200, "the node starts and serves its pages"
    page = browser.open("/share")
    assert "not working right now" in page.text, "the sign-in page reports the outage"
    require(node.dela("token", "list"))
    browser.open("/share/sign-in", {"token": (node.data / "token").read_text()})
    assert browser.role() == "govern", "a token works on the page"

    browser = Browser(node)
    link = browser.open(require(node.delad("sign-in-link")).stdout.strip())
    browser.open("/share/sign-in/link", {"code": link.hidden_fields()["code"]})
    assert browser.role() == "govern", link


def test_a_provider_that_hangs_is_reported_promptly(trial):
    node = start_with_provider(trial, PUBLIC_CLIENT)
    provider = trial.processes["provider"]
    provider.send_signal(signal.SIGSTOP)
    started = time.monotonic()
    page = Browser(node).open("/share")
    seconds = time.monotonic() - started
    provider.send_signal(signal.SIGCONT)
    is_reported = "not working right now" in page.text and seconds < 4
    assert is_reported, f"{seconds} s: {page}"
    trial.wait_for(
        "its recovery is noticed", lambda: "not working" not in Browser(node).open("/share").text
    )
